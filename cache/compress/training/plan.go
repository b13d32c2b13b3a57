// Package training decides which dictionaries a node keeps, and which one is used to compress each value.
//
// A [Trainer] works in rounds. Before each [Trainer.Step], the caller visits all owners of keys (the shard actors) and
// supplies what the current [Phase] needs:
//
//	Surveying    random keys with their sizes, and the dictionaries in use
//	Collecting   one family's values, until there are enough for a dictionary; then the next family's
//	Publishing   nothing; the owners pick up the latest [Plan]
//
// A family is the set of values of one [Form] whose keys share a prefix. Prefixes that use little memory share a single
// family.
//
// # Design
//
// The package is a core: it has no goroutines, clocks or I/O. A bad decision only costs memory or time.
//
// Samples are taken from the stored values rather than from writes, so writes collect none and loaded keys need no
// separate code path. Samples are weighted by memory. After a deploy, values in a new format compress badly, so they
// soon dominate the samples.
package training

import (
	"slices"

	"duva/cache/compress/dictcodec"
	"duva/cache/prefix"
)

// Form distinguishes kinds of value that have little in common, regardless of their keys.
type Form uint8

// The forms of values.
const (
	String Form = iota
	Hash
	Document
	List
	forms
)

// Plan assigns dictionaries to values. It is immutable, so all owners can share it. A nil Plan has no dictionaries.
type Plan struct {
	prefixes *prefix.Table
	classes  [][forms]*dictcodec.Dictionary
	retired  []*dictcodec.Dictionary
	drained  []*dictcodec.Dictionary
	revision int
}

// Uniform returns a plan with one dictionary for all values.
func Uniform(d *dictcodec.Dictionary) *Plan {
	return &Plan{classes: [][forms]*dictcodec.Dictionary{{d, d, d, d}}, revision: 1}
}

// For returns the dictionary for a value, or nil.
func (p *Plan) For(form Form, key []byte) *dictcodec.Dictionary {
	if p == nil {
		return nil
	}
	return p.classes[p.prefixes.Find(key)][form]
}

// Has reports whether For returns d for any value.
func (p *Plan) Has(d *dictcodec.Dictionary) bool {
	return p != nil && slices.ContainsFunc(p.classes, func(all [forms]*dictcodec.Dictionary) bool {
		return slices.Contains(all[:], d)
	})
}

// Retires reports whether values must move off d, even if that makes them larger.
func (p *Plan) Retires(d *dictcodec.Dictionary) bool {
	return p != nil && slices.Contains(p.retired, d)
}

// Revision returns a number that changes whenever stored values should be recompressed.
func (p *Plan) Revision() int {
	if p == nil {
		return 0
	}
	return p.revision
}

func (p *Plan) clone() *Plan {
	next := *p
	next.classes = slices.Clone(p.classes)
	next.drained = slices.Clone(p.drained)
	return &next
}
