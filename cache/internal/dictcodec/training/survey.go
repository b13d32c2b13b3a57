package training

import (
	"cmp"
	"slices"

	"duva/cache/internal/dictcodec"
	"duva/cache/internal/prefix"
)

// Item describes a stored value.
type Item struct {
	Key         []byte
	Form        Form
	Raw, Stored int // bytes of the value

	Dictionary *dictcodec.Dictionary // nil: the value is raw
}

// ratio returns the memory of the value relative to its length.
func (i Item) ratio() float64 { return float64(i.Stored) / float64(i.Raw) }

type pick struct {
	Item
	count float64 // of the values for which it stands
}

const (
	mostPicks = 8192 // of a survey; further ones are dropped

	// A prefix is a family of its own if it has so many raw bytes, and is among the largest.
	ownFrom   = 1 << 20
	mostOwn   = 12
	ownPicks  = 8
	trainFrom = 128 << 10 // fewer raw bytes cannot pay for the smallest dictionary

	poorRatio = 0.5 // above it, values probably lack a dictionary for their kind
)

// The time between two attempts for a family that does not change is counted in turns. In one turn, clients write or
// delete as many bytes as the node has.
const (
	changedRest = 0.5 // after the values have changed; each further rest adds as much, up to mixedRest
	mixedRest   = 1.5
	usualRest   = 8
	restFactor  = 4 // from then on
	longestRest = 256
	leastTurns  = 1.0 / 32 // of a survey, because some edits are not counted
)

// Activity describes the memory of an owner, or of all of them.
type Activity struct {
	Bytes   int
	Changed int  // bytes that were written or deleted since the last survey
	Evicts  bool // it has evicted keys
	AllKeys bool // it may evict any key, so larger values cause no refusal
}

// Observe adds the activity of an owner to the survey.
func (t *Trainer) Observe(a Activity) {
	t.activity.Bytes += a.Bytes
	t.activity.Changed += a.Changed
	t.activity.Evicts = t.activity.Evicts || a.Evicts
	t.prefersSpeed = a.AllKeys
}

func (a Activity) turns() float64 {
	return max(float64(a.Changed)/float64(max(a.Bytes, 1)), leastTurns)
}

// smallGain returns the bytes up to which a gain waits for the next regular attempt. A new dictionary costs a sweep
// over all keys, and in a cache that evicts anyway, a little more room brings hardly any hit.
func (a Activity) smallGain() float64 {
	if !a.Evicts {
		return 0
	}
	return float64(a.Bytes) / 32
}

// Pick adds a value to the survey, which stands for a number of values like it. It keeps the key.
func (t *Trainer) Pick(item Item, count float64) {
	if len(t.picks) < mostPicks {
		t.picks = append(t.picks, pick{item, count})
	}
}

// family has the estimates of a survey for the values that share a dictionary.
type family struct {
	id      familyID
	classes []int
	picks   []pick

	raw, stored float64 // bytes
	worst       float64 // the sum of the ratios, weighted by stored bytes
}

type familyID struct {
	prefix string // "": all that have no family of their own
	form   Form
}

func (f *family) add(p pick) {
	stored := float64(p.Stored) * p.count
	f.picks = append(f.picks, p)
	f.raw, f.stored, f.worst = f.raw+float64(p.Raw)*p.count, f.stored+stored, f.worst+p.ratio()*stored
}

// families divides the picks. The result covers all classes and forms.
func families(prefixes *prefix.Table, picks []pick) (all []*family) {
	single := make([]*family, prefixes.Len()*int(forms))
	for i := range single {
		class := i / int(forms)
		single[i] = &family{id: familyID{prefixes.Name(class), Form(i % int(forms))}, classes: []int{class}}
	}
	for _, p := range picks {
		single[prefixes.Find(p.Key)*int(forms)+int(p.Form)].add(p)
	}
	largestFirst := func(a, b *family) int { return cmp.Compare(b.stored, a.stored) }
	all, single = slices.Clone(single[:forms]), single[forms:]
	slices.SortStableFunc(single, largestFirst)
	for _, f := range single {
		if f.raw >= ownFrom && len(f.picks) >= ownPicks && len(all) < int(forms)+mostOwn {
			all = append(all, f)
			continue
		}
		rest := all[f.id.form]
		rest.classes = append(rest.classes, f.classes...)
		for _, p := range f.picks {
			rest.add(p)
		}
	}
	slices.SortStableFunc(all, largestFirst)
	return all
}

// inherited returns the dictionary for which most of the family votes. Prefixes may differ between two surveys, so
// it goes by the keys.
func (f *family) inherited(choice func(Item) *dictcodec.Dictionary) (best *dictcodec.Dictionary) {
	votes := map[*dictcodec.Dictionary]float64{}
	for _, p := range f.picks {
		if d := choice(p.Item); d != nil {
			if votes[d] += float64(p.Raw) * p.count; votes[d] > votes[best] {
				best = d
			}
		}
	}
	return best
}

// attempt is what the Trainer remembers of its last attempt to find a better dictionary for a family.
type attempt struct {
	raw       float64 // bytes of the family at that time
	ratio     float64 // about its best one since then
	age, rest float64 // turns since then, and until the next attempt
	smallGain float64 // bytes that it has to save
	fullGrown bool    // it had the largest text, and no dictionary was too costly
}

// next returns the state after a survey, and reports whether another attempt is due.
func (a attempt) next(f *family, node Activity) (_ attempt, due bool) {
	if f.raw < trainFrom {
		return attempt{}, false
	}
	a.age += node.turns()
	switch ratio := f.stored / f.raw; {
	case a.raw == 0:
		return attempt{raw: f.raw, ratio: ratio, rest: usualRest}, true
	case ratio > 1.5*a.ratio, ratio > 1.15*a.ratio && f.stored-a.ratio*f.raw > node.smallGain(): // the values differ
		return attempt{raw: f.raw, ratio: ratio, rest: changedRest}, true
	case a.outgrownBy(f) && (ratio > poorRatio || f.stored/6 > node.smallGain()):
		// A larger text seldom saves more than a sixth.
		return attempt{raw: f.raw, ratio: ratio, rest: min(a.rest, usualRest), smallGain: node.smallGain()}, true
	case a.age >= a.rest && a.rest < mixedRest: // the last samples may have had an old format beside the new one
		return attempt{raw: f.raw, ratio: ratio, rest: a.rest + changedRest}, true
	case a.age >= a.rest:
		return attempt{raw: f.raw, ratio: ratio, rest: min(restFactor*a.rest, longestRest)}, true
	default: // the margin keeps a lucky survey from setting the standard
		a.ratio = min(a.ratio, 1.1*ratio)
		return a, false
	}
}

// outgrownBy reports whether a family has grown so much that another dictionary may pay.
func (a attempt) outgrownBy(f *family) bool {
	if a.fullGrown {
		return f.raw > 8*a.raw // its first values may not be typical
	}
	return f.raw > 2*a.raw || f.raw > 1.25*a.raw && f.textBytes() > textFor(a.raw)
}

// recall adds picks of earlier surveys for each dictionary of whose values this one has missed the most. Values that
// shrink well take little memory, so they are easy to miss, but would take much more without their dictionary.
func (t *Trainer) recall() {
	seen, examples := map[*dictcodec.Dictionary]float64{}, map[*dictcodec.Dictionary][]pick{}
	for _, p := range t.picks {
		d := t.plan.For(p.Form, p.Key)
		seen[d] += float64(p.Raw) * p.count
		if len(examples[d]) < 2*ownPicks {
			examples[d] = append(examples[d], p)
		}
	}
	for _, u := range t.counted {
		missed, former := float64(u.raw)-seen[u.dictionary], t.examples[u.dictionary]
		if missed <= float64(u.raw)/2 || len(former) == 0 || !t.plan.Has(u.dictionary) {
			continue
		}
		examples[u.dictionary] = former
		for _, p := range former {
			t.picks = append(t.picks, pick{p.Item, missed / float64(len(former)) / float64(p.Raw)})
		}
	}
	t.examples = examples
}

// endSurvey makes a plan for the present prefixes, and lists the families that are due for an attempt.
func (t *Trainer) endSurvey() {
	t.recall()
	keys := make([][]byte, len(t.picks))
	for i, p := range t.picks {
		keys[i] = p.Key
	}
	plan := &Plan{prefixes: prefix.Learn(keys), revision: t.plan.Revision()}
	plan.classes = make([][forms]*dictcodec.Dictionary, plan.prefixes.Len())
	attempts := map[familyID]attempt{}
	var usual [forms]*dictcodec.Dictionary
	for _, f := range families(plan.prefixes, t.picks) {
		d := f.inherited(t.choiceOf)
		if t.arrived && d != nil && !t.plan.Has(d) && f.hasRaw() { // the snapshot was taken before or during a sweep
			plan.revision++
		}
		usual[f.id.form] = cmp.Or(usual[f.id.form], d)
		if len(f.picks) == 0 { // keys with a new prefix may well have values of a known kind
			d = usual[f.id.form]
		}
		plan.assign(f, d)
		var due bool
		if attempts[f.id], due = t.lastAttempt(f, d).next(f, t.activity); due {
			t.due = append(t.due, f)
		}
	}
	former := t.plan
	t.plan, t.attempts, t.picks = plan, attempts, nil
	t.activity = Activity{}
	t.retire(former)
	t.drain(former)
	t.loading, t.arrived = false, false
}

func (p *Plan) assign(f *family, d *dictcodec.Dictionary) {
	for _, class := range f.classes {
		p.classes[class][f.id.form] = d
	}
}

// of returns the dictionary of a family, or nil.
func (p *Plan) of(f *family) *dictcodec.Dictionary { return p.classes[f.classes[0]][f.id.form] }
