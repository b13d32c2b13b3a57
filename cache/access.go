package cache

// The 24 clock bits of a place record the accesses to the item. Their format depends on the eviction policy. Redis
// does the same in robj.lru (evict.c): after a change of policy the bits are misread until the item is accessed
// again.
//
//	LRU   | time of the last access: see evict_clock.go                      |
//	LRM   | time of the last write, in the same format                       |
//	LFU   | minute of the last access, modulo 2^16 (45 days) | counter 8     |
//	LHD   | tag, class and age: see evict_lhd.go                             |
//
// The counter grows like a logarithm. An access increments it with the probability 1 / ((counter-5) x LogFactor +
// 1), and each DecayMinutes without an access decrement it. With the defaults, 10 and 1, it is about 10 after 100
// accesses and 255 after a million.
const (
	lfuInitial = 5 // counter of a new item, so that it is not evicted first
	lfuMost    = 255

	minuteMask = 1<<16 - 1
	aheadMost  = 3600 // seconds; an access up to this far in the future means that the clock was set back
)

func (s *place) setClock(bits uint32) { s.meta = s.meta&(1<<metaClock-1) | bits<<metaClock }

// use records an access to the item by a call that writes it.
func (it item) use(c *Call) { it.d.st.use(it.s, c) }

// look records an access that does not change the item.
func (it item) look(c *Call) {
	if it.d.st.eviction.Order != LeastModified {
		it.use(c)
	}
}

// modified records a change after look, or after lookupRead.
func (it item) modified(c *Call) {
	if it.d.st.eviction.Order == LeastModified {
		it.use(c)
	}
}

func (st *store) use(s *place, c *Call) {
	switch {
	case c.Marks&NoTouch != 0:
	case st.lfu:
		st.count(s, c)
	case st.lhd != nil:
		st.lhd.hit(s)
	default:
		s.setClock(st.stamp(c.Now))
	}
}

// born initializes the access counter of a new item.
func (s *place) born(now Millis) { s.setClock(uint32(now/60_000)&minuteMask<<8 | lfuInitial) }

// count records an access under an LFU policy.
func (st *store) count(s *place, c *Call) {
	n := st.frequency(s, c.Now)
	if n < lfuMost {
		odds := 1 + uint64(max(0, n-lfuInitial))*uint64(st.eviction.LogFactor)
		r := draws(c.chance() ^ uint64(s.hash)<<32)
		if r.below(odds) == 0 {
			n++
		}
	}
	s.setClock(uint32(c.Now/60_000)&minuteMask<<8 | uint32(n))
}

// frequency returns the access counter, reduced for the time since the last access. It requires an LFU policy.
func (st *store) frequency(s *place, now Millis) int {
	n := int(s.meta >> metaClock & 0xff)
	if st.eviction.DecayMinutes == 0 {
		return n
	}
	return max(0, n-s.unusedMinutes(now)/st.eviction.DecayMinutes)
}

// unusedMinutes returns the minutes since the last access. It requires an LFU policy.
func (s *place) unusedMinutes(now Millis) int {
	n := (int(now/60_000) - int(s.meta>>(metaClock+8))) & minuteMask
	if n > minuteMask-aheadMost/60 {
		return 0
	}
	return n
}
