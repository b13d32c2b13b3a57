package json

import (
	"errors"

	"duva/cache/json/jsondoc"
	"duva/cache/module"
)

// Type is the module type for JSON documents. In RDB files, a document is a single string of JSON text, as in RedisJSON
// up to Redis 8.6.
var Type = &module.Type{
	Name:         "ReJSON-RL",
	Version:      textVersion,
	Parsed:       true,
	NewWorkspace: newCall,
	Save:         (*module.Writer).Bytes,
	Load:         load,
}

const textVersion = 3

// CBORVersion is the encoding version that Redis 8.8 uses. We read it but never write it.
const CBORVersion = 4

func load(dst []byte, r *module.Reader) ([]byte, error) {
	if r.Version != textVersion && r.Version != CBORVersion {
		return nil, errors.New("only versions 3 and 4 can be read; copy the document with JSON.GET and JSON.SET")
	}
	var w jsondoc.Workspace
	if r.Pause != nil {
		w.Pause = func() { r.Pause(jsondoc.SliceEffort / effortPerWork) }
	}
	if r.Version == CBORVersion {
		return w.FromCBOR(dst, r.Bytes())
	}
	return w.Compact(dst, r.Bytes())
}
