package training

import (
	"bytes"
	"cmp"
	"math/bits"
	"slices"

	"duva/cache/internal/dictcodec"
)

// Phase says what a Trainer needs from the owners of keys.
type Phase uint8

// The phases of a round.
const (
	Surveying Phase = iota
	Collecting
	Publishing
)

// mostDictionaries limits the trained dictionaries in use. There, none is trained until the least used one has been
// retired. For loaded ones see drain.
const mostDictionaries = 32

const (
	leastText     = 8 << 10
	textPart      = 48       // of the raw bytes of a family, at most, that its text may have
	samplesByText = 16       // bytes of samples for each byte of the text
	longestSample = 32 << 10 // a longer value contributes both its ends
	leastSamples  = 8
	testedPart    = 8 // of the samples, which are kept out of the training to judge its result
)

// The encoder waits for memory when the tables of all dictionaries exceed the processor's cache. So a text has only
// smallText bytes, unless a larger one saves largeGain of the stored bytes. This holds only with Activity.AllKeys,
// because any other server would refuse writes sooner.
const (
	smallText = 16 << 10
	largeGain = 0.04
)

// leastGain is the part of its memory that a family must save, so that its values are compressed anew.
const leastGain = 0.05

// Trainer keeps the dictionaries of a node up to date. Its zero value is ready for the first survey.
type Trainer struct {
	phase    Phase
	plan     *Plan
	attempts map[familyID]attempt
	used     []usage // as of the last survey
	counted  []usage // by the present one
	picks    []pick
	examples map[*dictcodec.Dictionary][]pick // see recall

	loading, arrived bool // see Loading
	activity         Activity
	prefersSpeed     bool // see smallText

	due       []*family // the first one is being collected
	samples   [][]byte
	collected int     // their bytes
	credit    float64 // see Wants
	trainings int
}

type usage struct {
	dictionary *dictcodec.Dictionary
	raw        int // bytes of its values
}

// Phase returns the present phase.
func (t *Trainer) Phase() Phase { return t.phase }

// Plan returns the newest plan, which may be nil.
func (t *Trainer) Plan() *Plan { return t.plan }

// Trainings returns the number of collections that have ended.
func (t *Trainer) Trainings() int { return t.trainings }

// Forget drops all that the Trainer knows of the values, and ends the round. Dictionaries stay while values use them.
func (t *Trainer) Forget() { *t = Trainer{phase: Publishing, used: t.used, trainings: t.trainings + 1} }

// Uses adds to the survey that values with so many raw bytes are compressed by a dictionary.
func (t *Trainer) Uses(d *dictcodec.Dictionary, raw int) { t.counted = withUsage(t.counted, d, raw) }

func withUsage(all []usage, d *dictcodec.Dictionary, raw int) []usage {
	i := slices.IndexFunc(all, func(u usage) bool { return u.dictionary == d })
	if i < 0 {
		return append(all, usage{d, raw})
	}
	all[i].raw += raw
	return all
}

// Bytes returns the memory of the dictionaries.
func (t *Trainer) Bytes() (bytes int) {
	for _, u := range t.used {
		bytes += u.dictionary.Bytes()
	}
	return bytes
}

// retire lists the dictionaries that still exist, and lets the new plan retire those that cost more than they save.
func (t *Trainer) retire(former *Plan) {
	for _, u := range t.used {
		if t.plan.Has(u.dictionary) {
			t.Uses(u.dictionary, 0)
		}
	}
	t.used, t.counted = t.counted, nil
	slices.SortStableFunc(t.used, func(a, b usage) int { return cmp.Compare(a.raw, b.raw) })
	trained := t.trained()
	for _, u := range t.used {
		// A node may have hundreds of loaded dictionaries, so the retirement of one must never take memory.
		if u.dictionary.Loaded() && (t.loading || u.raw > u.dictionary.Bytes()) {
			continue
		}
		crowded := trained >= mostDictionaries && !u.dictionary.Loaded()
		if t.plan.Has(u.dictionary) || u.raw > 2*u.dictionary.Bytes() && !crowded {
			continue
		}
		if !u.dictionary.Loaded() {
			trained--
		}
		if t.plan.retired = append(t.plan.retired, u.dictionary); !former.Retires(u.dictionary) {
			t.plan.revision++
		}
	}
}

// textBytes returns the size of the text that the family can pay for.
func (f *family) textBytes() int { return textFor(f.raw) }

func textFor(raw float64) int {
	return min(1<<(bits.Len(uint(max(raw/textPart, leastText)))-1), dictcodec.MaxText)
}

// Full reports whether the collection has enough samples.
func (t *Trainer) Full() bool {
	return t.collected >= samplesByText*t.due[0].textBytes() && len(t.samples) >= 4*leastSamples
}

// Wants reports whether the collection needs a value. It passes over some that already shrink better than the others,
// so that a new format has its share of the memory among the samples.
func (t *Trainer) Wants(item Item) bool {
	f := t.due[0]
	if item.Form != f.id.form || !slices.Contains(f.classes, t.plan.prefixes.Find(item.Key)) {
		return false
	}
	if t.credit += min(1.5*item.ratio()*f.stored/f.worst, 1); t.credit < 1 {
		return false
	}
	t.credit--
	return true
}

// Spacing returns n such that every nth part of the family's values makes about twice the samples that are needed.
func (t *Trainer) Spacing() int {
	f := t.due[0]
	return max(int(f.raw/float64(2*samplesByText*f.textBytes())), 1)
}

// Collect adds a copy of a value to the collection.
func (t *Trainer) Collect(value []byte) {
	sample := bytes.Clone(value[:min(len(value), longestSample)])
	if len(value) > longestSample {
		copy(sample[longestSample/2:], value[len(value)-longestSample/2:])
	}
	t.samples, t.collected = append(t.samples, sample), t.collected+len(sample)
}

// Step ends the present phase, and reports whether the round goes on. For pause see dictcodec.Train.
func (t *Trainer) Step(pause func()) (more bool) {
	switch t.phase {
	case Surveying:
		t.endSurvey()
	case Collecting:
		t.train(t.due[0], pause)
		t.due, t.samples, t.collected = t.due[1:], nil, 0
		t.trainings++
	case Publishing:
		t.phase = Surveying
		return false
	}
	if t.phase = Collecting; len(t.due) == 0 || t.trained() >= mostDictionaries {
		t.phase, t.due = Publishing, nil
	}
	return true
}

// train gives a family a new dictionary, if that saves more memory than it takes.
func (t *Trainer) train(f *family, pause func()) {
	if len(t.samples) < leastSamples {
		return
	}
	tested, rest := t.samples[:len(t.samples)/testedPart], t.samples[len(t.samples)/testedPart:]
	next := dictcodec.Train(rest, f.textBytes(), pause)
	before, after := ratioOf(t.plan.of(f), tested, pause), ratioOf(next, tested, pause)
	reached := before
	if t.prefersSpeed && f.textBytes() > smallText {
		small := next.Shortened(rest, smallText, pause)
		ratio := ratioOf(small, tested, pause)
		suffices := after > (1-largeGain)*ratio || (ratio-after)*f.raw < float64(next.Bytes()-small.Bytes())
		if suffices && t.offer(f, small, before, ratio) {
			reached = ratio
		}
	}
	if reached == before && t.offer(f, next, before, after) {
		reached = after
	}
	a := t.attempts[f.id]
	a.fullGrown = f.textBytes() == dictcodec.MaxText && after >= (1-leastGain)*reached
	if reached == before && a.rest == changedRest { // the survey was unlucky, or the new values shrink less anyway
		a.rest = mixedRest
	}
	t.attempts[f.id] = a
}

// offer gives a family a dictionary that changes the ratio of its samples, and reports whether that was worthwhile.
func (t *Trainer) offer(f *family, next *dictcodec.Dictionary, before, after float64) (taken bool) {
	present := t.plan.of(f)
	cost := next.Bytes()
	plan := t.plan.clone()
	if plan.assign(f, next); present != nil && !plan.Has(present) {
		cost -= present.Bytes()
		plan.drained = append(plan.drained, present)
	}
	if before <= poorRatio {
		cost += int(t.attempts[f.id].smallGain)
	}
	if gain := 1 - after/before; gain <= leastGain || gain*min(f.stored, before*f.raw) <= float64(cost) {
		return false
	}
	plan.revision++
	t.plan, t.used = plan, withUsage(t.used, next, 0)
	t.examples[next] = slices.Clone(f.picks[:min(len(f.picks), 2*ownPicks)])
	return true
}

// Most returns the greatest compressed length for which a value is worth the time to decode it.
// A stricter limit would make the keys of a full server outgrow maxmemory at an upgrade.
func Most(raw int) int { return raw - raw/8 }

// ratioOf returns the memory of some values with a dictionary, which may be nil, relative to their length.
func ratioOf(d *dictcodec.Dictionary, values [][]byte, pause func()) float64 {
	if d == nil {
		return 1
	}
	var e dictcodec.Encoder
	raw, stored := 0, 0
	for _, value := range values {
		compressed, ok := e.Encode(d, value, Most(len(value)))
		if !ok {
			compressed = value
		}
		if pause != nil && raw/longestSample != (raw+len(value))/longestSample {
			pause()
		}
		raw, stored = raw+len(value), stored+len(compressed)
	}
	return float64(stored) / float64(raw)
}
