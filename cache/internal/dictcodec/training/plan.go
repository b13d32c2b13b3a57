// Package training decides which dictionaries a node has, and which one compresses a value.
//
// A [Trainer] works in rounds. Its caller visits all owners of keys before each [Trainer.Step], and supplies what the
// present [Phase] needs:
//
//	Surveying    random keys with their sizes, and the dictionaries in use
//	Collecting   values of one family, until there are enough for a dictionary; then those of the next family
//	Publishing   nothing; the owners take the last [Plan]
//
// A family has the values of one form whose keys share a prefix. Prefixes that take little memory share one family.
//
// # Design
//
// The package is a core, and a bad decision only costs memory or time.
//
// The samples come from the stored values, and not from the writes. So a write records nothing, and loaded keys need no
// second way. They are drawn in proportion to their memory. After a deploy, the values in the new format shrink badly,
// so they soon dominate the samples.
package training

import (
	"slices"

	"duva/cache/internal/dictcodec"
	"duva/cache/internal/prefix"
)

// Form tells values apart that have little in common, whatever their keys are.
type Form uint8

// The forms of values.
const (
	String Form = iota
	Hash
	Document
	List
	forms
)

// Plan assigns dictionaries to values. It never changes, so all owners share it. A nil Plan has no dictionary.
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

// Has reports whether For can return a dictionary.
func (p *Plan) Has(d *dictcodec.Dictionary) bool {
	return p != nil && slices.ContainsFunc(p.classes, func(all [forms]*dictcodec.Dictionary) bool {
		return slices.Contains(all[:], d)
	})
}

// Retires reports whether the values of a dictionary have to leave it, even if they get larger.
func (p *Plan) Retires(d *dictcodec.Dictionary) bool {
	return p != nil && slices.Contains(p.retired, d)
}

// Revision changes when stored values should be compressed anew.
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
