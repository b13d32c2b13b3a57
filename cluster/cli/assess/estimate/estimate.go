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
	margin float64 // margin of error of total.packed, excluding the guessed part

	sampledKeys, sampledBytes, vanished int

	unread  float64 // source memory in values that were not read; included in total as is
	missing float64 // source memory in keys that were not seen
	guessed size    // estimated size in Duva of the keys that were not seen; included in total
	stray   float64 // source memory that no key accounts for; not included in total
}

// size is an amount of memory in Duva, without and with compression.
type size struct{ raw, packed float64 }

func (s *size) add(more size, times float64) {
	s.raw += more.raw * times
	s.packed += more.packed * times
}

// gains reports whether compression saves enough to be worth its CPU cost.
func (s size) gains() bool { return s.packed < 0.95*s.raw }

// pick is a sampled key with its measurements.
type pick struct {
	*Key
	size
	weight  float64 // the number of keys that it represents; 0 if it is used only for training
	indexed float64 // its share of the search indexes in Duva; included in size
	certain bool    // every possible sample of this survey includes it
	heldOut bool    // it is excluded from dictionary training
}

const (
	// A dictionary contains pieces of its training values, so those compress better than values outside the sample. Of
	// the randomly chosen keys of up to heldOutBytes, one in heldOutPart is therefore held out from training, and
	// represents the rest in the estimate. Larger keys are too few for that, and a dictionary contains too little of
	// them to matter.
	heldOutPart  = 3
	heldOutBytes = 16 << 10

	// modelError allows for what no sample can show: a real server trains different dictionaries, and has some free
	// cells in its slabs.
	modelError = 0.08
	// fixedError is an absolute allowance in bytes, because the full data set may get a larger dictionary than the
	// sample.
	fixedError = 256 << 10
	// partError is an extra allowance for containers that were only partly read.
	partError = 0.05
	// minHugeSample is the number of huge keys (see Survey.hugeFrom) that the sample needs before unseen keys can be
	// assumed to resemble them.
	minHugeSample = 3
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

// completeRows adds each row's share of the hash tables, in both Duva and the source, and sorts the largest row first.
func (r *Result) completeRows(tables float64) {
	source, memory := r.survey.source, 0.0
	for _, row := range r.rows {
		share := row.keys / float64(source.Keys())
		row.add(size{tables, tables}, share)
		row.memory += float64(source.tables)*share + source.indexes.sourceShare(row.indexed)
		memory += row.memory
	}
	// The rows can add up to more than the source uses, because MEMORY USAGE counts a shared value once for each key
	// that refers to it. If so, scale them down.
	if actual := float64(source.data + source.tables + source.indexes.bytes); source.data > 0 && memory > float64(source.used) {
		for _, row := range r.rows {
			row.memory *= actual / memory
		}
	}
	slices.SortStableFunc(r.rows, func(a, b *row) int { return cmp.Compare(b.raw, a.raw) })
}

// weigh creates a weighted pick for each key in the sample.
func (r *Result) weigh() {
	s, known, small := r.survey, map[identity]bool{}, 0
	for _, k := range s.Sample() {
		chance := s.sample.chance(k)
		p := &pick{Key: k, weight: 1 / chance, certain: chance == 1}
		if !s.isHuge(k) {
			p.weight *= k.DB.scale()
		}
		id := k.identity()
		if known[id] { // SCAN may return a key twice; give the duplicate an empty value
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

// calibrate adjusts the weights of the randomly chosen picks, so that the weighted sizes of all picks add up to the
// survey's total.
func (r *Result) calibrate() {
	s := r.survey
	wanted, drawn := s.hugeBytes-s.hugeUnsupportedBytes, 0.0
	for _, db := range s.source.Databases {
		wanted += (db.bytes - db.unsupportedBytes) * db.scale()
	}
	for _, p := range r.picks {
		if p.certain {
			wanted -= p.surveyed()
		} else {
			drawn += p.surveyed()
		}
	}
	if drawn == 0 {
		if s.sample.threshold > 0 { // no pick represents the keys outside the sample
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

// surveyed returns the number of surveyed bytes that the pick represents.
func (p *pick) surveyed() float64 { return p.weight * float64(p.Size) }

// replaceVanished gives the weight of keys that have disappeared to the remaining ones, because a live server will have
// gained new keys in the meantime. That does not work for a huge key, or if at most a quarter of the bytes remain. In
// those cases, the keys that have disappeared count as unread.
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
	r.measureIndexes(e)
	for _, p := range r.picks {
		p.raw = p.measure(e)
		p.packed = p.raw
	}
	return prefixes, nil
}

// measurePacked measures the picks with compression. Types do not share dictionaries, so each type gets its own engine.
// Partly read lists get a separate one too. They are far smaller in the sample than in the source, so training might
// overlook them among the other lists.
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

// measureGroup trains an engine on picks, measures them, and adds the engine's dictionaries to the total.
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

// mayShrink reports whether the pick may be compressed. Of partly read values, only lists may: the engine might
// compress part of a huge hash even though the whole hash would stay uncompressed.
func (p *pick) mayShrink() bool { return !p.Value.part || p.Type == "list" }

// measure removes the pick from an engine, and returns the bytes that its whole value would take there.
func (p *pick) measure(e *engine) float64 {
	return e.remove(p.Key)*p.Value.scale + p.Value.long + p.Value.unread + p.indexed
}

// uncertainty returns the margin of error: two standard errors of the survey and the sample, plus the allowances for
// the model.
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

// reconcile accounts for the source's memory that the picks do not explain.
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
	if hugeKeys >= minHugeSample && s.refused == 0 {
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

// tableBytes returns the size of the hash tables in a single server that holds the keys of all nodes.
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
