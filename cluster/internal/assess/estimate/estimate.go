package estimate

import (
	"cmp"
	"math"
	"slices"

	"duva/cache"
)

// Result is the estimate for all keys of a source. Sizes are in bytes.
type Result struct {
	survey *Survey
	picks  []*pick
	rows   []*row

	total  size
	margin float64 // of total.packed, without the guesses

	sampledKeys, sampledBytes, vanished int

	unread  float64 // the source's memory in values that were not read; total has it unchanged
	missing float64 // the source's memory in keys that were not seen
	guessed size    // what total has for missing
	stray   float64 // the source's memory that no key explains; total lacks it
}

// size is some memory of Duva without compression, and with it.
type size struct{ raw, packed float64 }

func (s *size) add(more size, times float64) {
	s.raw += more.raw * times
	s.packed += more.packed * times
}

// gains reports whether compression saves enough to be worth its time.
func (s size) gains() bool { return s.packed < 0.95*s.raw }

// pick is a sampled key with its measurements.
type pick struct {
	*Key
	size
	weight  float64 // the number of keys for which it stands; 0: it only serves the training
	certain bool    // each sample of this survey would have it
	heldOut bool    // the training does not see it
}

const (
	// A dictionary has pieces of the values from which it was trained, so these shrink more than those outside the
	// sample. Therefore one of so many small keys is held out, and only that one is measured. Larger keys are
	// too few for that, and a dictionary holds too little of them to matter.
	heldOutPart  = 3
	heldOutBytes = 16 << 10

	// modelError allows for what no sample shows: a server learns other dictionaries, and has some free cells.
	modelError = 0.08
	// fixedError is added in bytes, because all keys may earn a larger dictionary than the sample.
	fixedError = 256 << 10
	// partError is added for a container of which only parts were read.
	partError = 0.05
	// likeHuge is the number of huge keys from which the missing ones are assumed to be like them.
	likeHuge = 3
)

// Estimate measures the sample, and extrapolates it to all keys.
func (s *Survey) Estimate() (*Result, error) {
	r := &Result{survey: s}
	r.weigh()
	r.calibrate()
	r.replaceVanished()
	prefixes, err := r.measureRaw()
	if err != nil {
		return nil, err
	}
	if err := r.measurePacked(); err != nil {
		return nil, err
	}
	tables := s.source.tableBytes()
	r.total.add(size{tables, tables}, 1)
	for _, p := range r.picks {
		r.total.add(p.size, p.weight)
		r.unread += p.Value.unread * p.weight
	}
	r.margin = r.uncertainty()
	r.reconcile()
	r.rows = rowsOf(r.picks, prefixes)
	r.completeRows(tables)
	return r, nil
}

// completeRows gives each row its share of the tables of Duva and of the source, and puts the largest row first.
func (r *Result) completeRows(tables float64) {
	source, memory := r.survey.source, 0.0
	for _, row := range r.rows {
		share := row.keys / float64(source.Keys())
		row.add(size{tables, tables}, share)
		row.memory += float64(source.tables) * share
		memory += row.memory
	}
	// MEMORY USAGE counts a shared value for each key that has it.
	if actual := float64(source.data + source.tables); source.data > 0 && memory > float64(source.used) {
		for _, row := range r.rows {
			row.memory *= actual / memory
		}
	}
	slices.SortStableFunc(r.rows, func(a, b *row) int { return cmp.Compare(b.raw, a.raw) })
}

// weigh makes a pick of each key in the sample.
func (r *Result) weigh() {
	s, known, small := r.survey, map[identity]bool{}, 0
	for _, k := range s.Sample() {
		chance := s.sample.chance(k)
		p := &pick{Key: k, weight: 1 / chance, certain: chance == 1}
		if !s.isHuge(k) {
			p.weight *= k.DB.scale()
		}
		id := k.identity()
		if known[id] { // SCAN may return a key twice
			k.Value = &Value{scale: 1}
		}
		known[id] = true
		if !p.certain && k.Size <= heldOutBytes {
			p.heldOut = small%heldOutPart == 0
			p.weight *= heldOutPart
			if !p.heldOut {
				p.weight = 0
			}
			small++
		}
		r.picks = append(r.picks, p)
	}
}

// calibrate corrects the weights of the random picks, so that the sizes of all picks add up to those of the survey.
func (r *Result) calibrate() {
	s := r.survey
	wanted, drawn := s.hugeBytes-s.hugeLackedBytes, 0.0
	for _, db := range s.source.Databases {
		wanted += (db.bytes - db.lackedBytes) * db.scale()
	}
	for _, p := range r.picks {
		if p.certain {
			wanted -= p.surveyed()
		} else {
			drawn += p.surveyed()
		}
	}
	if drawn == 0 {
		if s.sample.threshold > 0 { // no pick stands for the keys outside the sample
			r.unread = max(wanted, 0)
			r.total = size{r.unread, r.unread}
		}
		return
	}
	for _, p := range r.picks {
		if !p.certain {
			p.weight *= wanted / drawn
		}
	}
}

// surveyed returns the bytes of the survey for which the pick stands.
func (p *pick) surveyed() float64 { return p.weight * float64(p.Size) }

// replaceVanished lets the other keys stand for those that have vanished, because a server in use has got new ones
// meanwhile. No key can stand for a huge one, nor a few for most, so these count as unread.
func (r *Result) replaceVanished() {
	var all, left float64
	for _, p := range r.picks {
		if p.Value == nil {
			r.vanished++
		} else {
			r.sampledKeys++
			r.sampledBytes += p.Value.Bytes()
		}
		if !r.survey.isHuge(p.Key) {
			all += p.surveyed()
			if p.Value != nil {
				left += p.surveyed()
			}
		}
	}
	for _, p := range r.picks {
		if left > all/4 && !r.survey.isHuge(p.Key) {
			p.weight *= all / left
		} else if p.Value == nil {
			p.Memory = p.Size
			p.Value = Unread(p.Key)
		}
	}
	r.picks = slices.DeleteFunc(r.picks, func(p *pick) bool { return p.Value == nil })
}

// measureRaw measures the picks without compression, and returns their prefixes.
func (r *Result) measureRaw() (prefixes []string, err error) {
	e := newEngine(r.survey.source.neededDatabases())
	if err := load(e, r.picks, func(*pick) bool { return true }); err != nil {
		return nil, err
	}
	prefixes = e.prefixes()
	for _, p := range r.picks {
		p.raw = p.measure(e)
		p.packed = p.raw
	}
	return prefixes, nil
}

// measurePacked measures the picks with compression. Types share no dictionary, so each can have its own engine. So
// have the parts of huge lists: the training might overlook them, because they are far smaller than in the source.
func (r *Result) measurePacked() error {
	type group struct {
		kind string
		part bool
	}
	groups := map[group][]*pick{}
	for _, p := range r.picks {
		if p.mayShrink() {
			g := group{p.Type, p.Value.part}
			groups[g] = append(groups[g], p)
		}
	}
	for _, picks := range groups {
		if err := r.measureGroup(picks); err != nil {
			return err
		}
	}
	return nil
}

// measureGroup trains an engine on some picks, measures them, and adds its dictionaries to the total.
func (r *Result) measureGroup(picks []*pick) error {
	e := newEngine(r.survey.source.neededDatabases())
	if err := load(e, picks, func(p *pick) bool { return !p.heldOut }); err != nil {
		return err
	}
	e.train()
	if err := load(e, picks, func(p *pick) bool { return p.heldOut }); err != nil {
		return err
	}
	e.compress()
	r.total.packed += float64(e.space.Compressed().DictionaryBytes)
	for _, p := range picks {
		p.packed = p.measure(e)
	}
	return nil
}

func load(e *engine, picks []*pick, wanted func(*pick) bool) error {
	for _, p := range picks {
		if !wanted(p) {
			continue
		}
		if err := e.load(p.Key); err != nil {
			return err
		}
	}
	return nil
}

// mayShrink is false for the part of a huge hash, which the engine might compress although the whole stays raw.
func (p *pick) mayShrink() bool { return !p.Value.part || p.Type == "list" }

// measure removes the pick from an engine, and returns the bytes that its whole value would take there.
func (p *pick) measure(e *engine) float64 {
	return e.remove(p.Key)*p.Value.scale + p.Value.long + p.Value.unread
}

// uncertainty returns two standard errors of the survey and the sample, and the allowances for the model.
func (r *Result) uncertainty() float64 {
	var packed, surveyed, inParts float64
	for _, p := range r.picks {
		if p.weight > 1 {
			packed += p.packed * p.weight
			surveyed += p.surveyed()
		}
		if p.Value.scale > 1 {
			inParts += p.packed * p.weight
		}
	}
	ratio, variance := packed/max(surveyed, 1), 0.0
	for _, p := range r.picks {
		residual := p.packed - ratio*float64(p.Size)
		variance += p.weight * max(p.weight-1, 0) * residual * residual
	}
	for _, db := range r.survey.source.Databases {
		spread := max(0, db.squares-db.bytes*db.bytes/float64(max(db.seen, 1)))
		variance += db.scale() * (db.scale() - 1) * spread * ratio * ratio
	}
	return 2*math.Sqrt(variance) + modelError*r.total.packed + partError*inParts + fixedError
}

// reconcile accounts for the memory of the source that the picks do not explain.
func (r *Result) reconcile() {
	s := r.survey
	if s.source.data == 0 {
		return
	}
	var huge size
	gap, hugeMemory, hugeKeys := s.gap(), 0.0, 0
	for _, p := range r.picks {
		gap -= float64(p.Memory-p.Size) * p.weight
		if s.isHuge(p.Key) {
			huge.add(p.size, p.weight)
			hugeMemory += float64(p.Memory) * p.weight
			hugeKeys++
		}
	}
	r.missing = s.missing(gap)
	if hugeKeys >= likeHuge && s.refused == 0 {
		r.guessed.add(huge, r.missing/max(hugeMemory, 1))
	} else {
		r.guessed = size{r.missing, r.missing}
	}
	r.total.add(r.guessed, 1)
	if mayBeKeys := !s.complete() && s.WantsSearch(); mayBeKeys || gap > s.usualGap() {
		r.stray = max(0, gap-r.missing)
	}
}

// neededDatabases returns the number of databases that a server needs for the keys.
func (s *Source) neededDatabases() int {
	n := 1
	for _, db := range s.Databases {
		n = max(n, db.Number+1)
	}
	return min(n, cache.MaxDatabases)
}

// tableBytes returns the memory of the hash tables in one server with the keys of all nodes.
func (s *Source) tableBytes() (bytes float64) {
	merged := make([]Database, s.neededDatabases())
	for _, db := range s.Databases {
		if db.Number < len(merged) {
			merged[db.Number].keys += db.keys
			merged[db.Number].expiring += db.expiring
		}
	}
	for _, db := range merged {
		if db.keys > 0 {
			bytes += tableBytes(db.keys, db.expiring)
		}
	}
	return bytes
}
