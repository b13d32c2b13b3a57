package types

import (
	"encoding/binary"
	"slices"
)

// ExpiringHash is a hash whose fields may have deadlines (expiration times). It has no clock, so an expired field stays
// until it is deleted. The fields have the same order and cursors as in a large [Hash]. They are followed, in the same
// tree, by an index of the deadlines:
//
//	        key                                            name                   value
//	field   hash of the field (32 bits)                    field                  deadline (6; 0: none), value
//	index   1 | deadline (46) | upper 17 bits of the hash  lower 2 bytes of hash  none
//
// So the index takes 12 bytes per field, however long the field is. If two fields have the same deadline and hash, the
// later index entry has its field appended to its name. Len counts both kinds of entries.
//
// The stored value ends with a summary, so that the keyspace doesn't have to open the hash; see [Deadlines].
type ExpiringHash struct{ Container }

var expiringForm = form{small: 8, large: 8, pairs: true, expiring: true}

// MaxDeadline is the latest deadline that a field can have, as in Redis. In Unix milliseconds, it falls in the year
// 4199.
const MaxDeadline = 1<<46 - 1

const (
	indexStart    = 1 << 63
	indexHashBits = 17
	deadlineBytes = 6
	summaryBytes  = 2 * deadlineBytes
)

func indexKey(deadline int64, hash uint64) uint64 {
	return indexStart | uint64(deadline)<<indexHashBits | hash>>(32-indexHashBits)
}

func indexDeadline(k uint64) int64 { return int64(k &^ indexStart >> indexHashBits) }

// indexHash returns the hash of the field that an index entry belongs to.
func indexHash(k uint64, name []byte) uint64 {
	return k&(1<<indexHashBits-1)<<(32-indexHashBits) | uint64(binary.BigEndian.Uint16(name))
}

func readDeadline(b []byte) int64 {
	return int64(binary.LittleEndian.Uint32(b)) | int64(binary.LittleEndian.Uint16(b[4:]))<<32
}

func appendDeadline(b []byte, deadline int64) []byte {
	return binary.LittleEndian.AppendUint16(binary.LittleEndian.AppendUint32(b, uint32(deadline)), uint16(deadline>>32))
}

// fieldOf splits a field's entry into its parts.
func fieldOf(e []byte) (field, value []byte, deadline int64) {
	field, value = pair(e)
	return field, value[deadlineBytes:], readDeadline(value)
}

// Deadlines returns the summary from an ExpiringHash's stored value. first is the earliest deadline, or 0 if no field
// has one. end is the latest deadline if every field has one, and otherwise 0.
func Deadlines(value []byte) (first, end int64) {
	summary := value[len(value)-summaryBytes:]
	return readDeadline(summary), readDeadline(summary[deadlineBytes:])
}

// appendSummary appends the numbers that Deadlines returns.
func (t *Container) appendSummary(value []byte) []byte {
	var first, end int64
	var p path
	t.find(&p, indexStart, nil)
	if fields := t.rank(&p); fields < t.size {
		t.next(&p)
		first = indexDeadline(key(t.at(p[0].block), t.width, p[0].i))
		if t.size == 2*fields {
			t.seek(&p, t.size-1)
			end = indexDeadline(key(t.at(p[0].block), t.width, p[0].i))
		}
	}
	return appendDeadline(appendDeadline(value, first), end)
}

// updateSummary updates the summary after a field has changed or, if it can't, leaves Value to recompute it. old and
// deadline are the field's deadlines before and after the change: 0 if it has none, or the constant absent if it
// doesn't exist.
func (h *ExpiringHash) updateSummary(old, deadline int64) {
	if !h.summed {
		return
	}
	first, end := Deadlines(h.run)
	switch {
	case old > 0 && (old == first || old == end && deadline < old), old == 0 && deadline != 0:
		h.summed = false // only the index knows the next deadline, and whether another field has none
		return
	case deadline == 0:
		end = 0
	case deadline > 0 && first == 0:
		first = deadline
	case deadline > 0 && end == 0:
		first = min(first, deadline)
	case deadline > 0:
		first, end = min(first, deadline), max(end, deadline)
	}
	appendDeadline(appendDeadline(h.run[:largeBytes], first), end)
}

// absent is the deadline of a field that does not exist.
const absent = -1

// locate finds a field, and caches its leaf, because a command usually reads a field and then changes it. Only the leaf
// and the position in it are set in p.
func (h *ExpiringHash) locate(p *path, k uint64, field []byte) bool {
	return (*Map)(h).get(p, k, field)
}

// rankOf returns the number of entries whose keys are below k.
func (h *ExpiringHash) rankOf(k uint64) int {
	var p path
	h.find(&p, k, nil)
	return h.rank(&p)
}

// rankAfter returns the rank of the first index entry whose deadline is after now.
func (h *ExpiringHash) rankAfter(now int64) int {
	if now >= MaxDeadline {
		return h.Len()
	}
	return h.rankOf(indexKey(max(0, now+1), 0))
}

// Fields returns the number of fields, including expired ones.
func (h *ExpiringHash) Fields() int { return h.rankOf(indexStart) }

// Count returns how many fields are alive at time now, and how many have expired.
func (h *ExpiringHash) Count(now int64) (living, expired int) {
	fields := h.Fields()
	expired = h.rankAfter(now) - fields
	return fields - expired, expired
}

// NextDeadline returns the earliest deadline that is later than now, or 0 if there is none.
func (h *ExpiringHash) NextDeadline(now int64) int64 {
	rank := h.rankAfter(now)
	if rank == h.Len() {
		return 0
	}
	var p path
	h.seek(&p, rank)
	return indexDeadline(key(h.at(p[0].block), h.width, p[0].i))
}

// Get returns a field's value and its deadline, which is 0 if it has none. The value is valid until any container is
// changed.
func (h *ExpiringHash) Get(field []byte) (value []byte, deadline int64, ok bool) {
	var p path
	if !h.locate(&p, uint64(h.s.hash(field)), field) {
		return nil, 0, false
	}
	_, value, deadline = fieldOf(entry(h.at(p[0].block), h.width, p[0].i))
	return value, deadline, true
}

// Set sets a field's value and deadline. It returns the previous deadline, and whether the field is new. field must not
// point into this hash's memory.
func (h *ExpiringHash) Set(field, value []byte, deadline int64) (old int64, added bool) {
	e := append(appendDeadline(h.s.pairEntry(field, nil), deadline), value...)
	h.s.scratch = e
	k := uint64(h.s.hash(field))
	var p path
	if added = !h.find(&p, k, field); added {
		h.insert(&p, k, e)
		h.updateSummary(absent, deadline)
	} else {
		_, _, old = fieldOf(entry(h.at(p[0].block), h.width, p[0].i))
		h.replace(&p, k, e)
		h.updateSummary(old, deadline)
	}
	h.reindex(k, field, old, deadline)
	return old, added
}

// Append is like Set, for a field without a deadline. If many fields arrive in hash order, it is faster and doesn't
// resize any blocks. It buffers the fields, so call Fields after the last Append to flush them.
func (h *ExpiringHash) Append(field, value []byte) {
	e := append(appendDeadline(h.s.pairEntry(field, nil), 0), value...)
	if h.s.scratch = e; h.summed || !h.append(uint64(h.s.hash(field)), field, e) {
		h.Set(field, value, 0)
	}
}

// SetDeadline changes an existing field's deadline. A deadline of 0 removes it.
func (h *ExpiringHash) SetDeadline(field []byte, deadline int64) {
	k := uint64(h.s.hash(field))
	var p path
	if !h.locate(&p, k, field) {
		panic("types: a deadline for a field that does not exist")
	}
	_, stored := pair(entry(h.edit(p[0].block), h.width, p[0].i))
	old := readDeadline(stored)
	appendDeadline(stored[:0], deadline)
	h.updateSummary(old, deadline)
	h.reindex(k, field, old, deadline)
}

// Delete removes a field, and reports whether it was there.
func (h *ExpiringHash) Delete(field []byte) bool {
	k := uint64(h.s.hash(field))
	var p path
	if !h.find(&p, k, field) {
		return false
	}
	_, _, old := fieldOf(entry(h.at(p[0].block), h.width, p[0].i))
	h.remove(&p, 1)
	h.updateSummary(old, absent)
	h.reindex(k, field, old, 0)
	return true
}

// reindex moves a field in the index from one deadline to another. Either may be 0.
func (h *ExpiringHash) reindex(hash uint64, field []byte, old, deadline int64) {
	if old == deadline {
		return
	}
	var p path
	short := [2]byte{byte(hash >> 8), byte(hash)}
	if old != 0 {
		h.findIndexed(&p, indexKey(old, hash), short[:], field)
		h.remove(&p, 1)
	}
	if deadline != 0 {
		k := indexKey(deadline, hash)
		e := h.s.pairEntry(short[:], nil)
		if h.find(&p, k, short[:]) {
			name := slices.Concat(short[:], field)
			e = h.s.pairEntry(name, nil)
			h.find(&p, k, name)
		}
		h.insert(&p, k, e)
	}
}

// findIndexed finds a field's index entry. The entry's name is normally just the argument short, which holds the lower
// 2 bytes of the hash. After a collision with another entry, the field is appended to that name.
func (h *ExpiringHash) findIndexed(p *path, k uint64, short, field []byte) {
	if h.find(p, k, short) {
		if b, next := h.at(p[0].block), p[0].i+1; next < count(b) && key(b, h.width, next) != k {
			return
		}
	}
	h.s.scratch = append(append(h.s.buffer(), short...), field...)
	if !h.find(p, k, h.s.scratch) && !h.find(p, k, short) {
		panic("types: the index lacks the deadline of a field")
	}
}

// eachIndexed calls f for each field whose deadline and hash match an index entry, until f returns false.
func (h *ExpiringHash) eachIndexed(k uint64, name []byte, f func(p *path, field []byte) bool) {
	hash := indexHash(k, name)
	var p path
	for h.find(&p, hash, nil); h.next(&p) && key(h.at(p[0].block), h.width, p[0].i) == hash; p[0].i++ {
		if field, _, deadline := fieldOf(entry(h.at(p[0].block), h.width, p[0].i)); deadline == indexDeadline(k) &&
			!f(&p, field) {
			return
		}
	}
}

// FirstExpired appends the field with the earliest deadline to dst, if that field has expired by now. Ties are broken
// by field order, so the result depends only on the hash's contents.
func (h *ExpiringHash) FirstExpired(dst []byte, now int64) (_ []byte, ok bool) {
	var p path
	if h.find(&p, indexStart, nil); !h.next(&p) {
		return dst, false
	}
	b := h.at(p[0].block)
	if k := key(b, h.width, p[0].i); indexDeadline(k) <= now {
		h.eachIndexed(k, h.name(entry(b, h.width, p[0].i)), func(_ *path, field []byte) bool {
			dst, ok = append(dst, field...), true
			return false
		})
	}
	return dst, ok
}

// lookupCost is how many fields Each can visit in the time of one lookup.
const lookupCost = 32

// ExpiredRanks returns the ranks of the fields that have expired by now, in ascending order.
func (h *ExpiringHash) ExpiredRanks(now int64) (ranks []int) {
	living, expired := h.Count(now)
	if expired*lookupCost > living {
		rank := 0
		h.Each(0, living+expired, func(_, _ []byte, deadline int64) bool {
			if deadline != 0 && deadline <= now {
				ranks = append(ranks, rank)
			}
			rank++
			return len(ranks) < expired
		})
		return ranks
	}
	h.each(living+expired, expired, false, func(k uint64, e []byte) bool {
		h.eachIndexed(k, h.name(e), func(p *path, _ []byte) bool {
			ranks = append(ranks, h.rank(p))
			return true
		})
		return true
	})
	slices.Sort(ranks)
	return slices.Compact(ranks)
}

// Each calls f for n fields starting at rank, until f returns false. The range must be within Fields. f must not change
// the hash.
func (h *ExpiringHash) Each(rank, n int, f func(field, value []byte, deadline int64) bool) {
	h.each(rank, n, false, func(_ uint64, e []byte) bool { return f(fieldOf(e)) })
}

// Scan works like [Hash.Scan] on a large hash.
func (h *ExpiringHash) Scan(cursor uint64, n int, f func(field, value []byte, deadline int64)) (next uint64) {
	rank, last := 0, uint64(0)
	if cursor > 0 {
		rank = h.rankOf(cursor - 1)
	}
	h.each(rank, h.Fields()-rank, false, func(k uint64, e []byte) bool {
		if n <= 0 && k != last {
			next = k + 1
			return false
		}
		f(fieldOf(e))
		last = k
		n--
		return true
	})
	return next
}
