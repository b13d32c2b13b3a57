package prefix

// Figures holds statistics for a prefix's keys, or for the keys that one sampled name represents.
type Figures struct {
	Size
	Counts
}

// Size holds statistics about the keys that currently exist.
type Size struct {
	Keys, Bytes    float64
	EvictableBytes float64 // the part of Bytes that the eviction policy may evict
	SavedBytes     float64 // memory saved by compression
}

func (s *Size) add(more Size) {
	s.Keys += more.Keys
	s.Bytes += more.Bytes
	s.SavedBytes += more.SavedBytes
	s.EvictableBytes += more.EvictableBytes
}

// Counts holds the cumulative counters.
type Counts struct {
	Hits, Misses        int64
	Evictions, Expiries int64
	IdleSeconds         float64 // total idle time of the evicted keys
}

func (c *Counts) add(more Counts) {
	c.Hits += more.Hits
	c.Misses += more.Misses
	c.Evictions += more.Evictions
	c.Expiries += more.Expiries
	c.IdleSeconds += more.IdleSeconds
}

// Sample is a list of key names, each with the statistics that it represents. The zero value is an empty list.
type Sample[F Size | Counts] struct {
	text    []byte
	ends    []int32 // end offset of each name in text
	figures []F
}

// keptBytes limits the length of a name in a Sample. It exceeds MaxBytes so that keys with the longest possible prefix
// are still distinct.
const keptBytes = MaxBytes + 64

// Add adds a copy of a name.
func (s *Sample[F]) Add(name []byte, figures F) {
	s.text = append(s.text, name[:min(len(name), keptBytes)]...)
	s.ends, s.figures = append(s.ends, int32(len(s.text))), append(s.figures, figures)
}

// Len returns the number of names.
func (s *Sample[F]) Len() int { return len(s.ends) }

// Reset removes all names, but keeps the memory for reuse.
func (s *Sample[F]) Reset() { s.text, s.ends, s.figures = s.text[:0], s.ends[:0], s.figures[:0] }

// all visits the names in order.
func (s *Sample[F]) all(visit func(name []byte, figures F) bool) {
	from := int32(0)
	for i, end := range s.ends {
		if !visit(s.text[from:end], s.figures[i]) {
			return
		}
		from = end
	}
}

// maxGap limits a Pace's mean gap, which is the number of events that it skips between two samples.
const maxGap = 256

// Pace is an adaptive sampler for a stream of events. It samples every event while they are rare, and progressively
// fewer under load. The gaps are random, because clients repeat their commands in fixed patterns. The zero value
// samples the first event.
type Pace struct {
	left, skipped int32 // events left to skip before the next sample, and the whole gap
	taken         int32 // number of recent samples
	random        uint32
}

// Due counts an event, and reports whether the caller must sample it by calling Take.
func (p *Pace) Due() bool {
	p.left--
	return p.left < 0
}

// Take samples the current event, and returns how many events it represents. The mean gap grows by 1 each time that
// Take has been called the given number of times.
func (p *Pace) Take(calls int) (events int64) {
	events = int64(p.skipped) + 1
	p.taken = min(p.taken+1, int32(maxGap*calls))
	p.random = p.random*1664525 + 1013904223 // from Numerical Recipes
	p.skipped = int32(uint64(p.random) * uint64(2*p.taken/int32(calls)+1) >> 32)
	p.left = p.skipped
	return events
}

// Relax halves the mean gap. The caller should call it at regular intervals.
func (p *Pace) Relax() { p.taken /= 2 }
