package training

import (
	"slices"

	"duva/cache/internal/dictcodec"
)

// A snapshot brings its values with their dictionaries. A family without a dictionary adopts that of most of its
// values, and the others keep theirs. A survey during a load sees only some of the values, so it must not conclude
// that a dictionary is rare, or that a family has outgrown it.

// adoptedRest is the number of turns after a load until the first attempt for a family that does not change.
const adoptedRest = 4

// Loading adds to the survey that more values may be loaded soon, and whether some have arrived since the last one.
func (t *Trainer) Loading(arrived bool) {
	t.loading = true
	t.arrived = t.arrived || arrived
}

// Keeps reports whether the values of a dictionary stay as they are, even if For returns another one.
func (p *Plan) Keeps(d *dictcodec.Dictionary) bool {
	return d.Loaded() && !p.Retires(d) && !p.drains(d)
}

// drains reports whether the values of a loaded dictionary leave it, unless they would get larger.
func (p *Plan) drains(d *dictcodec.Dictionary) bool { return p != nil && slices.Contains(p.drained, d) }

// choiceOf returns the dictionary for which a value votes, or nil.
func (t *Trainer) choiceOf(item Item) *dictcodec.Dictionary {
	planned := t.plan.For(item.Form, item.Key)
	provisional := t.arrived && planned.Loaded()
	if (planned == nil || provisional) && t.plan.Keeps(item.Dictionary) {
		return item.Dictionary
	}
	return planned
}

// lastAttempt returns the last attempt for a family with a dictionary, which may be nil. The training by the writer of
// a snapshot counts as one, unless most values were raw there.
func (t *Trainer) lastAttempt(f *family, d *dictcodec.Dictionary) attempt {
	last := t.attempts[f.id]
	isNew := t.arrived || last == attempt{}
	if d == nil || !isNew {
		return last
	}
	loaded := 0.0
	for _, p := range f.picks {
		if p.Dictionary.Loaded() {
			loaded += float64(p.Raw) * p.count
		}
	}
	if loaded <= f.raw/2 {
		return last
	}
	return attempt{raw: f.raw, ratio: 1.1 * f.stored / f.raw, rest: adoptedRest}
}

// hasRaw reports whether the survey has found a raw value of the family.
func (f *family) hasRaw() bool {
	return slices.ContainsFunc(f.picks, func(p pick) bool { return p.Dictionary == nil })
}

// drain lets the new plan drain the least used of too many loaded dictionaries. To retire them could evict keys.
func (t *Trainer) drain(former *Plan) {
	p := t.plan
	for _, u := range t.used {
		if !p.Keeps(u.dictionary) || p.Has(u.dictionary) {
			continue
		}
		crowded := len(t.used)-len(p.retired)-len(p.drained) > mostDictionaries
		if former.drains(u.dictionary) {
			p.drained = append(p.drained, u.dictionary)
		} else if crowded && !t.loading {
			p.drained = append(p.drained, u.dictionary)
			p.revision++
		}
	}
}

// trained returns the number of dictionaries in use that are not loaded.
func (t *Trainer) trained() (n int) {
	for _, u := range t.used {
		if !u.dictionary.Loaded() {
			n++
		}
	}
	return n
}
