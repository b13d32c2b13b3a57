package training

import (
	"bytes"
	"cmp"
	"math/bits"
	"slices"

	"duva/cache/compress/dictcodec"
)

// Phase says what a Trainer needs from the owners of keys (the shard actors).
type Phase uint8

// The phases of a round.
const (
	Surveying Phase = iota
	Collecting
	Publishing
)

// maxDictionaries limits the number of trained dictionaries in use. At the limit, training stops until the least used
// one has been retired. See drain for loaded dictionaries.
const maxDictionaries = 32

const (
	minText = 8 << 10
	// The target size of a dictionary's text, which is the content that it copies from, is at most 1/textPart of the
	// raw bytes of its family of values, but at least minText.
	textPart      = 48
	samplesByText = 16       // bytes of samples per byte of text
	longestSample = 32 << 10 // a longer value contributes its beginning and its end
	minSamples    = 8
	testedPart    = 8 // 1/8 of the samples are held out to evaluate the result
)

// The encoder stalls on memory when the tables of all dictionaries don't fit in the CPU cache. So a text of smallText
// bytes is preferred, unless a larger one saves at least largeGain of the stored bytes, and enough to pay for its own
// extra size. This applies only with Activity.AllKeys. Without it, worse compression would make the server reject
// writes sooner.
const (
	smallText = 16 << 10
	largeGain = 0.04
)

// minGain is the fraction of its memory that a family must save to justify recompressing its values.
const minGain = 0.05

// A recompression pass reads every key, which costs as much CPU time as many requests. If any key may be evicted, it
// therefore waits until it would free 1/passPart of the memory. New values get the better dictionary right away, and
// eviction replaces most of the others anyway.
const passPart = 128

// Trainer keeps a node's dictionaries up to date. The zero value is ready for the first survey.
type Trainer struct {
	phase    Phase
	plan     *Plan
	attempts map[familyID]attempt
	used     []usage // as of the last survey, plus those trained since
	counted  []usage // counted so far by the current survey
	picks    []pick
	examples map[*dictcodec.Dictionary][]pick // see recall

	loading, arrived bool // see Loading
	activity         Activity
	prefersSpeed     bool // see smallText and passPart

	bytes     int     // the owners' memory at the last survey
	postponed float64 // bytes that the next recompression pass will free

	due       []*family // samples are being collected for the first one
	samples   [][]byte
	collected int     // total length of samples
	credit    float64 // accumulates fractions of a value, so that Wants can skip some
	trainings int
}

type usage struct {
	dictionary *dictcodec.Dictionary
	raw        int // raw bytes of the values that use the dictionary
}

// Phase returns the current phase.
func (t *Trainer) Phase() Phase { return t.phase }

// Plan returns the newest plan, which may be nil.
func (t *Trainer) Plan() *Plan { return t.plan }

// Trainings returns the number of sample collections that have ended, plus the number of calls to Forget.
func (t *Trainer) Trainings() int { return t.trainings }

// Forget discards everything that the Trainer knows about the values, and ends the round. Dictionaries remain for as
// long as values use them.
func (t *Trainer) Forget() { *t = Trainer{phase: Publishing, used: t.used, trainings: t.trainings + 1} }

// Uses tells the survey that d compresses values with a total raw size of raw.
func (t *Trainer) Uses(d *dictcodec.Dictionary, raw int) { t.counted = withUsage(t.counted, d, raw) }

func withUsage(all []usage, d *dictcodec.Dictionary, raw int) []usage {
	i := slices.IndexFunc(all, func(u usage) bool { return u.dictionary == d })
	if i < 0 {
		return append(all, usage{d, raw})
	}
	all[i].raw += raw
	return all
}

// Bytes returns the memory used by the dictionaries.
func (t *Trainer) Bytes() (bytes int) {
	for _, u := range t.used {
		bytes += u.dictionary.Bytes()
	}
	return bytes
}

// retire updates the list of dictionaries in use. Of those that the new plan no longer assigns, it retires the ones
// that save too little, and the least used trained ones if maxDictionaries has been reached.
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
		// A node may have hundreds of loaded dictionaries, so retiring one must never increase memory use.
		if u.dictionary.Loaded() && (t.loading || u.raw > u.dictionary.Bytes()) {
			continue
		}
		crowded := trained >= maxDictionaries && !u.dictionary.Loaded()
		if t.plan.Has(u.dictionary) || u.raw > 2*u.dictionary.Bytes() && !crowded {
			continue
		}
		if !u.dictionary.Loaded() {
			trained--
		}
		if t.plan.retired = append(t.plan.retired, u.dictionary); !former.Retires(u.dictionary) {
			t.requestPass(float64(u.dictionary.Bytes()), false)
		}
	}
	if t.postponed > 0 && t.trained() >= maxDictionaries {
		t.requestPass(0, true)
	}
}

// requestPass notes that a recompression pass would free some bytes. It revises the plan, which starts the pass, unless
// the pass can wait; see passPart.
func (t *Trainer) requestPass(bytes float64, urgent bool) {
	if t.postponed += bytes; urgent || !t.prefersSpeed || t.postponed*passPart >= float64(t.bytes) {
		t.plan.revision++
		t.postponed = 0
	}
}

// textBytes returns the largest text size that pays off for the family.
func (f *family) textBytes() int { return textFor(f.raw) }

func textFor(raw float64) int {
	return min(1<<(bits.Len(uint(max(raw/textPart, minText)))-1), dictcodec.MaxText)
}

// Full reports whether enough samples have been collected.
func (t *Trainer) Full() bool {
	return t.collected >= samplesByText*t.due[0].textBytes() && len(t.samples) >= 4*minSamples
}

// Wants reports whether a value should be collected. It skips some values that already compress better than the rest,
// so that a new format is represented in the samples in proportion to its memory.
func (t *Trainer) Wants(item Item) bool {
	f := t.due[0]
	if item.Form != f.id.form || !slices.Contains(f.classes, t.plan.prefixes.Find(item.Key)) {
		return false
	}
	if t.credit += min(1.5*item.ratio()*f.stored/f.ratioSum, 1); t.credit < 1 {
		return false
	}
	t.credit--
	return true
}

// Spacing returns n such that taking every nth part of the family's values yields about twice the samples needed.
func (t *Trainer) Spacing() int {
	f := t.due[0]
	return max(int(f.raw/float64(2*samplesByText*f.textBytes())), 1)
}

// Collect adds a copy of a value to the samples.
func (t *Trainer) Collect(value []byte) {
	sample := bytes.Clone(value[:min(len(value), longestSample)])
	if len(value) > longestSample {
		copy(sample[longestSample/2:], value[len(value)-longestSample/2:])
	}
	t.samples, t.collected = append(t.samples, sample), t.collected+len(sample)
}

// Step ends the current phase, and reports whether the round continues. See dictcodec.Train for pause.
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
	if t.phase = Collecting; len(t.due) == 0 || t.trained() >= maxDictionaries {
		t.phase, t.due = Publishing, nil
	}
	return true
}

// train builds a dictionary from the samples, and gives it to the family if that is worthwhile. See offer.
func (t *Trainer) train(f *family, pause func()) {
	if len(t.samples) < minSamples {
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
	a.fullGrown = f.textBytes() == dictcodec.MaxText && after >= (1-minGain)*reached
	// The values seemed to have changed, but training didn't help. Either the survey was unlucky or the new values just
	// compress worse, so skip the quick retries.
	if reached == before && a.rest == changedRest {
		a.rest = mixedRest
	}
	t.attempts[f.id] = a
}

// offer gives a family the dictionary next if that is worthwhile, and reports whether it did. before and after are the
// samples' ratios with the current dictionary and with next.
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
	gain := 1 - after/before
	saved := gain * min(f.stored, before*f.raw)
	if gain <= minGain || saved <= float64(cost) {
		return false
	}
	t.plan, t.used = plan, withUsage(t.used, next, 0)
	t.requestPass(saved, present == nil)
	t.examples[next] = slices.Clone(f.picks[:min(len(f.picks), 2*ownPicks)])
	return true
}

// MaxCompressedLen returns the largest compressed length that is worth the cost of decoding, given a value's raw
// length. Lowering it would leave more values raw, so a full server's keys might no longer fit in maxmemory after an
// upgrade.
func MaxCompressedLen(raw int) int { return raw - raw/8 }

// ratioOf returns the total size of values when compressed with d, which may be nil, as a fraction of their raw size.
func ratioOf(d *dictcodec.Dictionary, values [][]byte, pause func()) float64 {
	if d == nil {
		return 1
	}
	var e dictcodec.Encoder
	raw, stored := 0, 0
	for _, value := range values {
		compressed, ok := e.Encode(d, value, MaxCompressedLen(len(value)))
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
