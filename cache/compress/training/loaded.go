package training

import (
	"slices"

	"duva/cache/compress/dictcodec"
)

// Values from a snapshot arrive with their own dictionaries. A family (a set of similar values) without a dictionary
// adopts the one that most of its values use, and the other values keep theirs. A survey during a load sees only some
// of the values, so it must not conclude that a dictionary is rarely used or that a family has outgrown it.

// adoptedRest is the delay between a load and the first training attempt for a family that does not change. It is
// measured in turns, in each of which clients write or delete as many bytes as the node holds.
const adoptedRest = 4

// Loading tells the current survey that more values may be loaded soon. The argument arrived says whether any were
// loaded since the last survey.
func (t *Trainer) Loading(arrived bool) {
	t.loading = true
	t.arrived = t.arrived || arrived
}

// Keeps reports whether values compressed with d should be left alone, even if For returns a different dictionary.
func (p *Plan) Keeps(d *dictcodec.Dictionary) bool {
	return d.Loaded() && !p.Retires(d) && !p.drains(d)
}

// drains reports whether values should move off the loaded dictionary d, unless that would make them larger.
func (p *Plan) drains(d *dictcodec.Dictionary) bool { return p != nil && slices.Contains(p.drained, d) }

// choiceOf returns the dictionary that a value counts toward when its family chooses one, or nil. That is the planned
// dictionary, unless the value has a loaded one and the plan's is missing or only provisional.
func (t *Trainer) choiceOf(item Item) *dictcodec.Dictionary {
	planned := t.plan.For(item.Form, item.Key)
	provisional := t.arrived && planned.Loaded()
	if (planned == nil || provisional) && t.plan.Keeps(item.Dictionary) {
		return item.Dictionary
	}
	return planned
}

// lastAttempt returns the last training attempt for family f, whose dictionary d may be nil. If most of the family's
// bytes use loaded dictionaries, the training on the node that wrote the snapshot counts as an attempt.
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

// hasRaw reports whether the survey found an uncompressed value in the family.
func (f *family) hasRaw() bool {
	return slices.ContainsFunc(f.picks, func(p pick) bool { return p.Dictionary == nil })
}

// drain marks the least used loaded dictionaries for draining in the new plan if too many dictionaries are in use.
// Values move off a drained dictionary only if they don't grow. Retiring it would move them regardless, which could
// cause evictions.
func (t *Trainer) drain(former *Plan) {
	p := t.plan
	for _, u := range t.used {
		if !p.Keeps(u.dictionary) || p.Has(u.dictionary) {
			continue
		}
		crowded := len(t.used)-len(p.retired)-len(p.drained) > maxDictionaries
		if former.drains(u.dictionary) {
			p.drained = append(p.drained, u.dictionary)
		} else if crowded && !t.loading {
			p.drained = append(p.drained, u.dictionary)
			p.revision++
		}
	}
}

// trained returns the number of dictionaries in use that were trained here rather than loaded.
func (t *Trainer) trained() (n int) {
	for _, u := range t.used {
		if !u.dictionary.Loaded() {
			n++
		}
	}
	return n
}
