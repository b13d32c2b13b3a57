package cache

import (
	"duva/cache/stream/streamcmd"
	"duva/persist/rdb"
)

// This file has the Space methods that scripts use.

// DoScripted is like Do, for a call made by a script. It passes the call's work to spend, before the call runs where
// possible. spend may panic to abort the script, in which case the call has run either completely or not at all.
func (s *Space) DoScripted(c *Call, cost Cost, spend func(Work)) {
	m, st, work := meter{s, c, spend}, s.storeOf(c), 0
	if cost.before != nil {
		cost.before(m)
	}
	if c.Cmd.demand.writes && st.origins != nil {
		for i := range c.Keys {
			if c.InZero(i) && c.Alters(i) {
				s.store(&c.Keys[i]).origins.Written(&c.Keys[i])
			}
		}
		s.overwrites(c)
	}
	grows := c.Cmd.Flags&Write != 0 && (c.Cmd.Reach != 0 || c.Cmd.Categories&CategoryBitmap != 0)
	if grows { // a few bytes of arguments can add megabytes, so charge for the string's growth
		work -= m.length(&c.Keys[0]) / bytesPerWork
	}
	st.work = 0
	s.Do(c)
	if grows {
		work = max(0, work+m.length(&c.Keys[0])/bytesPerWork)
	}
	if work += st.work; work > 0 {
		spend(work)
	}
	if cost.after != nil && !c.Reply.Failed(c.From, c.To) {
		cost.after(m)
	}
	if c.Cmd.Long && c.Cmd.Flags&Write != 0 {
		s.store(&c.Keys[0]).freeContainers(32) // the periodic sweep doesn't run during a script
	}
}

// freeContainers frees the memory of deleted containers, in at most the given number of batches of freeBlocks blocks.
func (st *store) freeContainers(batches int) {
	for range batches {
		freed := st.containers.Store.Free(freeBlocks)
		st.settleCells()
		if !freed {
			return
		}
	}
}

// Remember tells the Watcher that a client may cache a copy of a key.
func (s *Space) Remember(client int64, k Key) {
	if w := s.store(&k).watcher; w != nil {
		w.Read(client, k.Bytes)
	}
}

// Leads reports whether this node leads a key's shard. A replicated cluster's followers count as leaders if they build
// their own log entries. The Space must contain that shard.
func (s *Space) Leads(k *Key) bool { return !s.first(k).home(0, k).whole.follows }

// ValueSummary describes a value based only on its content, so it is the same on all replicas.
type ValueSummary struct {
	Bytes    int    // an estimate for MEMORY USAGE
	Encoding string // for OBJECT ENCODING, assuming the default settings
	Work     Work   // the cost of reading the value
}

// The overheads that ValueSummary.Bytes adds to the lengths of keys and values.
const (
	itemOverhead    = 32
	elementOverhead = 8
)

// Summarize describes a call's first key, and reports whether it exists. It does not count as an access.
func (s *Space) Summarize(c *Call) (p ValueSummary, exists bool) { return s.SummarizeSample(c, 0) }

// SummarizeSample is like Summarize, but estimates a container's size from the given number of elements. If samples is
// 0, it reads all of them.
func (s *Space) SummarizeSample(c *Call, samples int) (p ValueSummary, exists bool) {
	it, exists := s.find(c, &c.Keys[0])
	if !exists {
		return p, false
	}
	x, read := it.estimate(samples)
	p.Bytes = itemOverhead + len(c.Keys[0].Bytes) + x.bytes + x.elements*elementOverhead
	p.Encoding, p.Work = it.refine(it.usualEncoding(), &defaultEncodings), read*copyWork
	return p, true
}

// sampleRuns is the number of evenly spaced positions at which estimate reads elements.
const sampleRuns = 8

// estimate approximates extent from a sample of the elements, and also returns how many elements it read.
func (it item) estimate(samples int) (x extent, read int) {
	if !it.hasElements() {
		return it.extent(), 0
	}
	v, row := it.container(), it.row()
	if samples > 0 && it.kind() == KindStream {
		x.elements, x.bytes, read = streamcmd.Estimate(&v, samples)
		return x, read
	}
	n := row.len(&v)
	if samples == 0 || n <= samples {
		x = it.extent()
		return x, x.elements
	}
	var bytes int64
	count := func(e *rdb.Element) bool {
		read++
		bytes += int64(len(e.Text) + len(e.Value))
		return true
	}
	length := max(1, samples/sampleRuns)
	for run := range int64(sampleRuns) {
		row.each(&v, int(run*int64(n-length)/(sampleRuns-1)), length, count)
	}
	return extent{elements: n, bytes: int(bytes * int64(n) / int64(read))}, read
}

// usualEncoding returns the encoding that a new key with the same value would have under the default settings.
func (it item) usualEncoding() string {
	row := it.row()
	if it.kind() == kindModule || it.kind() == kindMap {
		return it.encoding()
	}
	if it.kind() == KindString {
		if it.length() > embeddedMax {
			return row.large
		}
		var digits [32]byte
		if _, ok := ParseInt(it.bytes(&digits)); ok {
			return "int"
		}
		return row.small
	}
	grown := false
	if v := it.container(); row.grown != nil && row.large != "" {
		n := row.len(&v)
		row.each(&v, 0, n, func(e *rdb.Element) bool {
			// For a hash, TypeHash makes grown check the lengths of fields and values too.
			grown = row.grown(&defaultEncodings, rdb.TypeHash, n, e)
			return !grown
		})
	}
	if grown {
		return row.large
	}
	if first, _ := it.fieldDeadlines(); first == 0 {
		row = &kinds[it.kind().named()]
	}
	return row.small
}
