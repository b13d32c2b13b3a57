package importer

import (
	"errors"
	"slices"

	"duva/cache"
	"duva/persist/rdb"
)

// The module type of JSON documents in an RDB file, and the encoding versions that store a document as text and as
// CBOR.
const (
	jsonModule      = "ReJSON-RL"
	jsonTextVersion = 3
	jsonCBORVersion = 4
)

// ErrBinaryJSON is returned for a JSON document that is neither text nor CBOR, but in a format that only the source can
// read.
var ErrBinaryJSON = errors.New(
	"the JSON document has a binary form that only Redis can read: load the file there, and use IMPORT")

func isBinaryJSON(m *rdb.Module) bool {
	return m != nil && m.Name == jsonModule && m.Version != jsonTextVersion && m.Version != jsonCBORVersion
}

// JSONPayload returns the DUMP payload for a JSON document, given its text.
func JSONPayload(text []byte) []byte {
	return new(rdb.Encoder).AppendModulePayload(nil, &rdb.Module{
		Name: jsonModule, Version: jsonTextVersion, Fields: []rdb.ModuleField{{Form: rdb.ModuleString, Bytes: text}},
	})
}

// CopiedEarly records that a key was given the source's current value rather than the one in the dump. That value may
// already include the next commands in the replication stream. So until PassedEarlyCopies is called, any command that
// uses the key has all of its keys set aside, to be copied again.
func (p *Plan) CopiedEarly(key Key) {
	if p.early == nil {
		p.early = map[uint64]struct{}{}
	}
	p.early[p.target.Key([]byte(key.Name)).Hash] = struct{}{}
}

// PassedEarlyCopies records that the stream has caught up with the copies: the source ran all remaining commands after
// the last copy was taken.
func (p *Plan) PassedEarlyCopies() { p.early, p.recopy.batch = nil, nil }

// avoidEarlyCopies sets a command's keys aside if any of them was copied early, in any database.
func (p *Plan) avoidEarlyCopies(cmd *cache.Command, args [][]byte) error {
	if p.early == nil {
		return nil
	}
	if cmd.Has(cache.Swaps) { // after a SWAPDB, the copies may have come from the wrong database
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
