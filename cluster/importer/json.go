package importer

import (
	"errors"
	"slices"

	"duva/cache"
	"duva/persist/rdb"
)

// The type of JSON documents in a dump, and the versions in which a document is its text or CBOR.
const (
	jsonModule      = "ReJSON-RL"
	jsonTextVersion = 3
	jsonCBORVersion = 4
)

// ErrBinaryJSON is the error for a JSON document in a form that only the source can read, which is neither text nor CBOR.
var ErrBinaryJSON = errors.New("the JSON document has a binary form that only Redis can read: load the file there, and use IMPORT")

func isBinaryJSON(m *rdb.Module) bool {
	return m != nil && m.Name == jsonModule && m.Version != jsonTextVersion && m.Version != jsonCBORVersion
}

// JSONPayload returns the DUMP payload of a document with a text.
func JSONPayload(text []byte) []byte {
	return new(rdb.Encoder).AppendModulePayload(nil,
		&rdb.Module{Name: jsonModule, Version: jsonTextVersion, Fields: []rdb.ModuleField{{Form: rdb.ModuleString, Bytes: text}}})
}

// CopiedEarly notes that a key has got the value that the source has now, instead of that in the dump. The next commands of the stream may
// be in this value already. So each of them puts its keys aside, until PassedEarlyCopies.
func (p *Plan) CopiedEarly(key Key) {
	if p.early == nil {
		p.early = map[uint64]struct{}{}
	}
	p.early[p.target.Key([]byte(key.Name)).Hash] = struct{}{}
}

// PassedEarlyCopies notes that the source has run all further commands of the stream after the last copy.
func (p *Plan) PassedEarlyCopies() { p.early, p.recopy.batch = nil, nil }

// avoidEarlyCopies puts the keys of a command aside if one of them was copied early, in any database.
func (p *Plan) avoidEarlyCopies(cmd *cache.Command, args [][]byte) error {
	if p.early == nil {
		return nil
	}
	if cmd.Has(cache.Swaps) { // the copies may be from the wrong database
		if p.recopy.batch != nil {
			return p.CopiesFailed()
		}
		p.Leave(cmd.Name)
	}
	keys := p.places(p.db, cmd, args)
	if !slices.ContainsFunc(keys, func(k place) bool { _, early := p.early[k.hash]; return early }) {
		return nil
	}
	for _, k := range keys {
		if err := p.putAside(Key{k.db, string(k.name)}, untilRecopied); err != nil {
			return err
		}
	}
	return nil
}
