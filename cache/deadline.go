package cache

import (
	"math/bits"

	"duva/cache/internal/prefetch"
)

// deadline returns the deadline of an item, which must have one.
func (st *store) deadline(pn, i uint32) Millis {
	return st.deadlines.at(st.head(pn).deadlines - 1)[i&(pagePlaces-1)]
}

// prefetchDeadline starts to load the deadline for a place into the CPU cache.
func (st *store) prefetchDeadline(pn, i uint32) {
	if n := st.head(pn).deadlines; n != 0 {
		prefetch.Value(&st.deadlines.at(n - 1)[i&(pagePlaces-1)])
	}
}

// putDeadline stores the deadline of an item that has none yet.
func (st *store) putDeadline(pn, i uint32, at Millis, firm bool) {
	if st.firm != nil {
		st.setFirm(pn, i, firm)
	}
	h := st.head(pn)
	if h.deadlines == 0 {
		h.deadlines = st.deadlines.take() + 1
	}
	st.deadlines.at(h.deadlines - 1)[i&(pagePlaces-1)] = at
	st.pages.at(pn).places[i&(pagePlaces-1)].meta |= metaDeadline
	h.due++
	if min := st.minimum(pn); lasts(at) < *min {
		*min = lasts(at)
	}
}

// setDeadline changes the deadline of an item; 0 removes it. The caller must have called touchItem.
func (d *dict) setDeadline(pn, i uint32, at Millis) {
	firm := d.st.firm != nil && d.item(pn, i).firm()
	d.clearDeadline(pn, i)
	if at != 0 {
		d.st.putDeadline(pn, i, at, firm)
		d.expires++
		d.deadlines.add(lasts(at))
	}
}

// clearDeadline removes the deadline of an item. The minimum of the page stays as it is: it is a lower bound, which
// the next sweep corrects if it is too low.
func (d *dict) clearDeadline(pn, i uint32) {
	s := &d.st.pages.at(pn).places[i&(pagePlaces-1)]
	if s.meta&metaDeadline == 0 {
		return
	}
	d.expires--
	d.deadlines.remove(lasts(d.st.deadline(pn, i)))
	s.meta &^= metaDeadline
	h := d.st.head(pn)
	h.due--
	if h.due == 0 {
		d.st.dropDeadlines(pn)
	}
}

// duePages limits the page minima that one call of Due reads in each store: 512 KiB.
const duePages = 64 << 10

// Due visits items of the shards that this node leads whose deadline has passed. It stops after limit items and the rest of their page, and reports
// whether there is more to do. If it is called until it returns false, it has visited all items that were due at
// the first call. It reads one number per page and opens only the pages with due items. The key is valid during the
// visit.
//
// Stale copies are visited when they have to be deleted. Due deletes nothing, and visit must not change the Space. The owner of the shard issues an ExpireDue command for
// each key. Due visits an item again in the next sweep if it still exists.
//
// A hash with expired fields is visited with the deadline 0. If it has more of them than ExpireDue deletes, it may be visited several
// times, and there is more to do until the owner has run these commands.
func (s *Space) Due(now Millis, limit int, visit func(db int, key []byte, deadline Millis)) (more bool) {
	for left := max(limit, 1); s.sweeping < len(s.stores); s.sweeping++ {
		n, all := s.stores[s.sweeping].due(now, left, visit)
		if !all {
			return true
		}
		left -= n
	}
	s.sweeping = 0
	for _, st := range s.stores {
		more, st.fieldBacklog = more || st.fieldBacklog, false
	}
	return more
}

func (st *store) due(now Millis, limit int, visit func(db int, key []byte, deadline Millis)) (n int, all bool) {
	st.sweepNow = now
	st.age(now)
	st.ageCurve(now)
	st.tendCompression(now)
	if st.lhd != nil && st.sweep == 0 {
		st.lhd.catchUp(now)
	}
	end := min(st.pageEnd, st.sweep+duePages)
	for pn := st.sweep; pn < end; pn++ {
		keys, fields := *st.minimum(pn) <= now, !lives(st.fieldMinimum(pn), now)
		if !keys && !fields || !st.leads(pn) {
			continue
		}
		if n >= limit {
			st.sweep = pn
			return n, false
		}
		if keys {
			n += st.openDue(pn, now, visit)
		}
		if fields {
			n += st.openFieldsDue(pn, now, visit)
		}
	}
	if end < st.pageEnd {
		st.sweep = end
		return n, false
	}
	st.sweep = 0
	return n, true
}

// openDue visits the expired items of a page, and returns their number. It also corrects the minimum of the page, which
// may be too low: see clearDeadline.
func (st *store) openDue(pn uint32, now Millis, visit func(db int, key []byte, deadline Millis)) (n int) {
	p, h := st.pages.at(pn), st.head(pn)
	db := st.owner(pn).db
	due := st.deadlines.at(h.deadlines - 1)
	first := never
	for i, s := range p.each {
		if s.meta&metaDeadline == 0 {
			continue
		}
		first = min(first, lasts(due[i]))
		if lasts(due[i]) <= now {
			visit(db, st.key(s.ref), due[i])
			n++
		}
	}
	*st.minimum(pn) = first
	return n
}

// deadlineSum is a sum of deadlines. It has 128 bits, because those of ten million keys overflow 64.
type deadlineSum struct{ high, low uint64 }

func (s *deadlineSum) add(at Millis) { s.addAll(deadlineSum{low: uint64(at)}) }

func (s *deadlineSum) addAll(more deadlineSum) {
	low, carry := bits.Add64(s.low, more.low, 0)
	s.high, s.low = s.high+more.high+carry, low
}

func (s *deadlineSum) remove(at Millis) {
	low, borrow := bits.Sub64(s.low, uint64(at), 0)
	s.high, s.low = s.high-borrow, low
}

// mean returns the mean of the deadlines, whose number n is above 0.
func (s *deadlineSum) mean(n int) Millis {
	mean, _ := bits.Div64(s.high%uint64(n), s.low, uint64(n))
	return Millis(mean)
}
