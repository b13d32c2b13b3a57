package training

import (
	"cmp"
	"slices"

	"duva/cache/compress/dictcodec"
	"duva/cache/prefix"
)

// Item describes a stored value.
type Item struct {
	Key         []byte
	Form        Form
	Raw, Stored int // the value's size before and after compression

	Dictionary *dictcodec.Dictionary // nil if the value is raw
}

// ratio returns the value's stored size as a fraction of its raw size.
func (i Item) ratio() float64 { return float64(i.Stored) / float64(i.Raw) }

type pick struct {
	Item
	count float64 // how many stored values this sampled value represents
}

const (
	maxPicks = 8192 // sampled values (picks) per survey; further ones are dropped

	// A prefix gets its own family if it has at least ownFrom raw bytes and ownPicks picks, and is among the maxOwn
	// largest.
	ownFrom   = 1 << 20
	maxOwn    = 12
	ownPicks  = 8
	trainFrom = 128 << 10 // with fewer raw bytes, even the smallest dictionary doesn't pay off

	poorRatio = 0.5 // a higher stored/raw ratio suggests that no dictionary suits the values
)

// The rest (delay) between two training attempts for an unchanging family is measured in turns. In one turn, clients
// write or delete as many bytes as the node holds.
const (
	// The first rest after the values have changed is changedRest. Each further rest is that much longer, up to
	// mixedRest.
	changedRest = 0.5
	mixedRest   = 1.5
	usualRest   = 8
	restFactor  = 4 // growth of the rest once it has reached mixedRest
	longestRest = 256
	// Each survey counts as at least minTurns, because Activity.Changed misses some edits.
	minTurns = 1.0 / 32
)

// Activity describes the memory and write activity of one owner, or of all owners.
type Activity struct {
	Bytes   int
	Changed int  // bytes written or deleted since the last survey
	Evicts  bool // keys have been evicted
	AllKeys bool // any key may be evicted, so larger values never cause writes to be rejected
}

// Observe adds an owner's activity to the survey.
func (t *Trainer) Observe(a Activity) {
	t.activity.Bytes += a.Bytes
	t.activity.Changed += a.Changed
	t.activity.Evicts = t.activity.Evicts || a.Evicts
	t.prefersSpeed = a.AllKeys
}

func (a Activity) turns() float64 {
	return max(float64(a.Changed)/float64(max(a.Bytes, 1)), minTurns)
}

// smallGain returns the saving, in bytes, below which retraining waits for the next regular attempt. A new dictionary
// costs a pass over all keys, and in a cache that evicts anyway, a little more room barely improves the hit rate.
func (a Activity) smallGain() float64 {
	if !a.Evicts {
		return 0
	}
	return float64(a.Bytes) / 32
}

// Pick adds a value to the survey, as a representative of count similar values. It retains item.Key.
func (t *Trainer) Pick(item Item, count float64) {
	if len(t.picks) < maxPicks {
		t.picks = append(t.picks, pick{item, count})
	}
}

// family holds a survey's estimates for the values that share a dictionary.
type family struct {
	id      familyID
	classes []int
	picks   []pick

	raw, stored float64 // bytes
	ratioSum    float64 // sum of the values' ratios, weighted by stored bytes
}

type familyID struct {
	prefix string // "" for all prefixes that don't have their own family
	form   Form
}

func (f *family) add(p pick) {
	stored := float64(p.Stored) * p.count
	f.picks = append(f.picks, p)
	f.raw, f.stored, f.ratioSum = f.raw+float64(p.Raw)*p.count, f.stored+stored, f.ratioSum+p.ratio()*stored
}

// families groups the picks into families. The result covers every form for every class (prefix number) of the table.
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
		if f.raw >= ownFrom && len(f.picks) >= ownPicks && len(all) < int(forms)+maxOwn {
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

// inherited returns the dictionary that choice returns for the largest share of the family's bytes, or nil. It asks
// about each pick rather than looking up the family's previous dictionary, because the prefixes may differ from one
// survey to the next.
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

// attempt records the Trainer's last attempt to find a better dictionary for a family.
type attempt struct {
	raw       float64 // the family's raw bytes at that time
	ratio     float64 // roughly the family's best ratio since then
	age, rest float64 // turns since the attempt, and the age at which the next one is due
	smallGain float64 // extra bytes that a new dictionary must save, unless the ratio is poor
	fullGrown bool    // it used the largest text size, and no dictionary was rejected as too costly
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
	case ratio > 1.5*a.ratio, ratio > 1.15*a.ratio && f.stored-a.ratio*f.raw > node.smallGain(): // values changed
		return attempt{raw: f.raw, ratio: ratio, rest: changedRest}, true
	case a.outgrownBy(f) && (ratio > poorRatio || f.stored/6 > node.smallGain()):
		// A larger dictionary rarely saves more than a sixth, hence f.stored/6.
		return attempt{raw: f.raw, ratio: ratio, rest: min(a.rest, usualRest), smallGain: node.smallGain()}, true
	case a.age >= a.rest && a.rest < mixedRest: // the last samples may have mixed an old format with the new one
		return attempt{raw: f.raw, ratio: ratio, rest: a.rest + changedRest}, true
	case a.age >= a.rest:
		return attempt{raw: f.raw, ratio: ratio, rest: min(restFactor*a.rest, longestRest)}, true
	default: // the 10% margin keeps one lucky survey from setting the baseline
		a.ratio = min(a.ratio, 1.1*ratio)
		return a, false
	}
}

// outgrownBy reports whether the family has grown enough that a new dictionary may pay off.
func (a attempt) outgrownBy(f *family) bool {
	if a.fullGrown {
		return f.raw > 8*a.raw // its first values may not have been typical
	}
	return f.raw > 2*a.raw || f.raw > 1.25*a.raw && f.textBytes() > textFor(a.raw)
}

// recall adds picks from earlier surveys for any dictionary whose values this survey mostly missed. Picks are weighted
// by memory, so values that compress well are easy to miss, but they would use much more without their dictionary.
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

// endSurvey builds a plan for the current prefixes, and lists the families that are due for training.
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
		// The snapshot may have been taken before its node had compressed all of these values. A new revision starts a
		// pass that compresses the rest.
		if t.arrived && d != nil && !t.plan.Has(d) && f.hasRaw() {
			plan.revision++
		}
		usual[f.id.form] = cmp.Or(usual[f.id.form], d)
		if len(f.picks) == 0 { // keys with a new prefix probably have a known kind of value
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
	t.bytes, t.activity = t.activity.Bytes, Activity{}
	t.retire(former)
	t.drain(former)
	t.loading, t.arrived = false, false
}

func (p *Plan) assign(f *family, d *dictcodec.Dictionary) {
	for _, class := range f.classes {
		p.classes[class][f.id.form] = d
	}
}

// of returns a family's dictionary, or nil.
func (p *Plan) of(f *family) *dictcodec.Dictionary { return p.classes[f.classes[0]][f.id.form] }
