package timeseries

import "duva/cache/module"

// Only one series can be open for writing at a time. So a write first updates its source's rules and plans the changes
// to their destinations, and then applies those.

// update is a planned change to a destination.
type update struct {
	kind updateKind
	Sample
	policy  Policy // for merges
	through int64  // for erases, the last timestamp
	nameEnd int    // where the destination's key ends in workspace.names
}

type updateKind uint8

const (
	closes updateKind = iota // stores the result of the bucket that was open
	merges                   // stores a sample, or combines it with the existing one
	amends                   // replaces a sample if there is one
	erases                   // deletes a range of samples
)

func (m *workspace) plan(r rule, u update) {
	m.names = append(m.names, r.destination()...)
	u.nameEnd = len(m.names)
	m.updates = append(m.updates, u)
}

// forward passes a source's newest sample to its rules. afterNaN tells whether the sample before it is NaN.
func (w *writer) forward(key int, v module.MapValue, s Sample, afterNaN bool) {
	n, weighted := 0, false
	for r := range rules(v.Edit(rulesKey, nil)).all() {
		if closed, ok := r.push(s); ok {
			w.workspace().plan(r, update{kind: closes, Sample: closed})
		}
		n, weighted = n+1, weighted || r.aggregator() == TWA
	}
	if weighted && afterNaN && isNumber(s.Value) { // a bucket may have closed without its right neighbor
		w.workspace().revise(v, func(b *bucketRepair) { b.refreshNeighbors(s.Time, s.Time) })
	}
	if n > 16 {
		w.workspace().work += n
	}
	w.apply(key, v)
}

// repair updates the buckets that overlap a range of timestamps, after a late sample or, if late is nil, a deletion.
func (w *writer) repair(key int, v module.MapValue, from, to int64, late *change) {
	w.workspace().revise(v, func(b *bucketRepair) {
		if late != nil && b.grid.bucket(from) < b.floor && b.floor > 0 && b.r.aggregator() != Last {
			b.mergeLate(*late)
		} else {
			b.refreshRange(from, to)
			b.refreshNeighbors(from, to)
		}
	})
	w.apply(key, v)
}

// bucketRepair recomputes buckets of one rule from the samples of its source.
type bucketRepair struct {
	m      *workspace
	source Series
	floor  int64
	r      rule
	grid   grid
	newest int64 // the bucket of the source's newest sample, or noBucket
}

// revise calls f for each of v's rules, and stores its changes to them.
func (m *workspace) revise(v module.MapValue, f func(*bucketRepair)) {
	s := Open(v.Map())
	m.rules = append(m.rules[:0], s.rules()...)
	last, hasLast := s.Last()
	b := &m.repair
	for r := range m.rules.all() {
		if *b = (bucketRepair{m, s, s.head().floor(), r, r.grid(), noBucket}); hasLast {
			b.newest = b.grid.bucket(last.Time)
		}
		f(b)
	}
	*b = bucketRepair{}
	copy(v.Edit(rulesKey, nil), m.rules)
}

func (b *bucketRepair) refreshRange(from, to int64) {
	first, last := b.grid.bucket(from), b.grid.bucket(to)
	if first < last {
		b.erase(max(first, 0)+1, last-1)
		b.refresh(first, merges)
	}
	if b.refresh(last, merges); last > b.newest { // the newest samples are gone, so an earlier bucket is open again
		b.erase(max(b.newest, 0), max(last, 0))
		b.reopen()
	}
}

// refreshNeighbors updates the time-weighted averages that interpolate to a changed range of timestamps.
func (b *bucketRepair) refreshNeighbors(from, to int64) {
	if b.r.aggregator() != TWA {
		return
	}
	for _, n := range [...]neighbor{b.m.numberBefore(b.source, from), b.m.numberAfter(b.source, to)} {
		bucket := b.grid.bucket(n.Time)
		outside := bucket < b.grid.bucket(from) || bucket > b.grid.bucket(to)
		if n.exists && outside && max(bucket, 0) >= b.floor && b.r.openBucket() != noBucket {
			b.refresh(bucket, amends)
		}
	}
	if open := b.r.openBucket(); open != noBucket && b.r.accumulator().numbers == 0 {
		b.reopen() // it remembers the number before it
	}
}

// refresh recomputes a bucket. If that is closed, it plans an update of the given kind.
func (b *bucketRepair) refresh(bucket int64, kind updateKind) {
	if bucket == b.newest {
		b.reopen()
	}
	if bucket >= b.newest {
		return
	}
	if s, ok := b.compute(bucket); ok {
		b.m.plan(b.r, update{kind: kind, Sample: s, policy: PolicyLast})
	} else {
		b.erase(s.Time, s.Time)
	}
}

func (b *bucketRepair) compute(bucket int64) (Sample, bool) {
	a := b.r.collect(b.source, bucket, &b.m.buffer)
	var next neighbor
	if b.r.aggregator() == TWA {
		next = b.m.numberAfter(b.source, b.grid.last(bucket))
	}
	return b.r.result(bucket, &a, next)
}

// reopen makes the bucket of the source's newest sample the open one.
func (b *bucketRepair) reopen() {
	var a Accumulator
	if b.newest != noBucket {
		a = b.r.collect(b.source, b.newest, &b.m.buffer)
	}
	b.r.set(b.newest, &a)
}

func (b *bucketRepair) erase(from, to int64) {
	b.m.plan(b.r, update{kind: erases, Sample: Sample{Time: from}, through: to})
}

// mergeLate handles a late sample in a bucket whose older samples may have expired. Recomputing the bucket would lose
// them, so it adjusts the result instead, and keeps it if that is impossible.
func (b *bucketRepair) mergeLate(late change) {
	bucket, g := b.grid.bucket(late.Time), b.r.aggregator()
	if bucket == b.newest {
		if a := b.r.accumulator(); bucket != b.r.openBucket() || !a.saw(g) {
			b.reopen()
		} else {
			a.amend(g.needs(), late.Value, late.old)
			b.r.set(bucket, &a)
		}
		return
	}
	var added, removed Accumulator
	if added.Add(late.Value); late.old.exists {
		removed.Add(late.old.Value)
	}
	u, ok := update{kind: merges, Sample: Sample{max(bucket, 0), late.Value}}, added.saw(g)
	switch g {
	case Sum, Count, CountNaN, CountAll:
		u.policy, u.Value, ok = PolicySum, added.Result(g)-removed.Result(g), ok || removed.saw(g)
	case Min:
		u.policy = PolicyMin
	case Max:
		u.policy = PolicyMax
	default:
		u.policy = PolicyFirst
		u.Sample, ok = b.compute(bucket)
	}
	if ok && isNumber(u.Value) {
		b.m.plan(b.r, u)
	}
}

// apply makes the planned updates, and drops the rules of v that turn out to be invalid.
func (w *writer) apply(key int, v module.MapValue) {
	m := w.memory
	if m == nil {
		return
	}
	updates, names, allValid, start := m.updates, m.names, true, 0
	m.updates, m.names = m.updates[:0], m.names[:0]
	for _, u := range updates {
		destination, ok := destinationOf(w.MapCall, key, v, names[start:u.nameEnd])
		if start, allValid = u.nameEnd, allValid && ok; ok {
			w.update(destination, u)
		}
	}
	if m.work += 2 * len(updates); !allValid {
		valid, _ := validRules(w.MapCall, key, v)
		setLinks(v, nil, valid)
	}
}

// update changes a destination. A result that is older than the destination's retention is dropped.
func (w *writer) update(destination module.MapValue, u update) {
	c := change{Sample: u.Sample}
	switch u.kind {
	case closes:
		if w.put(destination, destination.Head(), &c, PolicyLast) == "" {
			destination.Event(module.ModuleEvent, "ts.add:dest")
		}
	case merges:
		w.put(destination, destination.Head(), &c, u.policy)
	case amends:
		if w.memory.hasSample(Open(destination.Map()), u.Time, u.Time) {
			w.put(destination, destination.Head(), &c, PolicyLast)
		}
	case erases:
		w.erase(destination, u.Time, u.through)
	}
}
