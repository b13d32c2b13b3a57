package prefix

// Figures describes the keys of a prefix, or those for which one sampled name stands.
type Figures struct {
	Size
	Counts
}

// Size has the figures of the present keys.
type Size struct {
	Keys, Bytes    float64
	EvictableBytes float64 // the part of Bytes that the policy may evict
	SavedBytes     float64 // that they would take more without compression
}

func (s *Size) add(more Size) {
	s.Keys += more.Keys
	s.Bytes += more.Bytes
	s.SavedBytes += more.SavedBytes
	s.EvictableBytes += more.EvictableBytes
}

// Counts has the figures that only grow.
type Counts struct {
	Hits, Misses        int64
	Evictions, Expiries int64
	IdleSeconds         float64 // for which the evicted keys had been unused, in sum
}

func (c *Counts) add(more Counts) {
	c.Hits += more.Hits
	c.Misses += more.Misses
	c.Evictions += more.Evictions
	c.Expiries += more.Expiries
	c.IdleSeconds += more.IdleSeconds
}

// Sample is a list of key names, each with the figures for which it stands. The zero value is empty.
type Sample[F Size | Counts] struct {
	text    []byte
	ends    []int32 // of the names in text
	figures []F
}

// keptBytes limits a name in a Sample. It exceeds MaxBytes, so that keys with the longest prefix still differ.
const keptBytes = MaxBytes + 64

// Add adds a copy of a name.
func (s *Sample[F]) Add(name []byte, figures F) {
	s.text = append(s.text, name[:min(len(name), keptBytes)]...)
	s.ends, s.figures = append(s.ends, int32(len(s.text))), append(s.figures, figures)
}

// Len returns the number of names.
func (s *Sample[F]) Len() int { return len(s.ends) }

// Reset removes all names, and keeps their memory.
func (s *Sample[F]) Reset() { s.text, s.ends, s.figures = s.text[:0], s.ends[:0], s.figures[:0] }

// all visits the names in their order.
func (s *Sample[F]) all(visit func(name []byte, figures F) bool) {
	from := int32(0)
	for i, end := range s.ends {
		if !visit(s.text[from:end], s.figures[i]) {
			return
		}
		from = end
	}
}

// longestGap limits the mean number of events for which a Pace takes one.
const longestGap = 256

// Pace selects a sample of a series of events. It takes all of them while they are rare, and ever fewer in a rush. The
// gaps are random, because clients repeat their commands in fixed patterns. The zero value takes the first event.
type Pace struct {
	left, skipped int32 // of the events before the next one that it takes
	taken         int32 // lately
	random        uint32
}

// Due counts an event, and reports whether the caller must Take it.
func (p *Pace) Due() bool {
	p.left--
	return p.left < 0
}

// Take returns the number of events for which the present one stands. The mean gap grows by 1 in each so many calls.
func (p *Pace) Take(calls int) (events int64) {
	events = int64(p.skipped) + 1
	p.taken = min(p.taken+1, int32(longestGap*calls))
	p.random = p.random*1664525 + 1013904223 // from Numerical Recipes
	p.skipped = int32(uint64(p.random) * uint64(2*p.taken/int32(calls)+1) >> 32)
	p.left = p.skipped
	return events
}

// Relax halves the gaps. The owner calls it at regular times.
func (p *Pace) Relax() { p.taken /= 2 }
