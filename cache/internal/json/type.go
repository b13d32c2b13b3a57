package json

import (
	"errors"

	"duva/cache/internal/jsondoc"
	"duva/cache/internal/module"
)

// Type is the type of JSON documents. Its form in a dump, one string with the text, is that of RedisJSON up to Redis 8.6.
var Type = &module.Type{
	Name:         "ReJSON-RL",
	Version:      textVersion,
	Parsed:       true,
	NewWorkspace: newCall,
	Save:         (*module.Writer).Bytes,
	Load:         load,
}

const textVersion = 3

func load(dst []byte, r *module.Reader) ([]byte, error) {
	if r.Version != textVersion {
		return nil, errors.New("only version 3 can be read; copy the document with JSON.GET and JSON.SET")
	}
	var w jsondoc.Workspace
	if r.Pause != nil {
		w.Pause = func() { r.Pause(jsondoc.SliceEffort / effortPerWork) }
	}
	return w.Compact(dst, r.Bytes())
}
