package types

import (
	"bytes"
	"encoding/binary"
	"slices"
	"sort"
	"strconv"
)

// Set has distinct members. Up to 512 members that are all integers are kept in ascending order, as numbers of equal
// size:
//
//	| 0xfffe 2 | width 1 | 0 | numbers of 2, 4 or 8 bytes |
//
// All other sets are ordered by hash, and then by member.
type Set struct{ Container }

var setForm = form{small: 4, large: 4}

const (
	integers     = 0xfffe // instead of the number of elements of a leaf
	integersHead = 4
	mostIntegers = 512
)

// Ascending reports whether the members are kept as numbers, in ascending order. All other sets are ordered by hash.
func (m *Set) Ascending() bool { return m.root == 0 && count(m.run) == integers }

func widthOf(n int64) int {
	switch {
	case n == int64(int16(n)):
		return 2
	case n == int64(int32(n)):
		return 4
	}
	return 8
}

func (m *Set) number(i int) int64 {
	width := int(m.run[2])
	at := m.run[integersHead+i*width:]
	switch width {
	case 2:
		return int64(int16(binary.LittleEndian.Uint16(at)))
	case 4:
		return int64(int32(binary.LittleEndian.Uint32(at)))
	}
	return int64(binary.LittleEndian.Uint64(at))
}

func (m *Set) putNumber(i int, n int64) {
	width := int(m.run[2])
	at := m.run[integersHead+i*width:]
	switch width {
	case 2:
		binary.LittleEndian.PutUint16(at, uint16(n))
	case 4:
		binary.LittleEndian.PutUint32(at, uint32(n))
	default:
		binary.LittleEndian.PutUint64(at, uint64(n))
	}
}

// findNumber returns the place of a number, and whether it is there.
func (m *Set) findNumber(n int64) (i int, ok bool) {
	i = sort.Search(m.size, func(i int) bool { return m.number(i) >= n })
	return i, i < m.size && m.number(i) == n
}

// addNumber inserts a number at i. If it needs more bytes than the others, all numbers get them.
func (m *Set) addNumber(i int, n int64) {
	old := int(m.run[2])
	width := max(old, widthOf(n))
	m.change(0, integersHead+(m.size+1)*width)
	if width > old {
		for j := m.size - 1; j >= 0; j-- { // from the end, since the numbers overlap their old places
			m.run[2] = byte(old)
			number := m.number(j)
			m.run[2] = byte(width)
			m.putNumber(j, number)
		}
		m.run[2] = byte(width)
	}
	at := integersHead + i*width
	copy(m.run[at+width:], m.run[at:])
	m.putNumber(i, n)
	m.size++
}

// Has reports whether the set has a member.
func (m *Set) Has(member []byte) bool {
	if m.Ascending() {
		n, ok := integer(member)
		if ok {
			_, ok = m.findNumber(n)
		}
		return ok
	}
	var p path
	return m.peek(&p, uint64(m.s.hash(member)), member)
}

func (m *Set) lacks(member []byte) bool { return !m.Has(member) }

// Add adds a member, and reports whether it is new.
func (m *Set) Add(member []byte) bool {
	member = m.s.keep(member)
	if m.Len() == 0 || m.Ascending() {
		n, ok := integer(member)
		if ok && m.Len() == 0 {
			m.run = append(m.run[:0], integers&0xff, integers>>8, 2, 0)
		}
		if ok {
			i, found := m.findNumber(n)
			if found {
				return false
			}
			if m.size < mostIntegers {
				m.addNumber(i, n)
				return true
			}
		}
		if m.Ascending() {
			m.convert()
		}
	}
	var p path
	k := uint64(m.s.hash(member))
	if added, done := m.addBare(k, member, false); done {
		return added
	}
	if m.leafOf(k) != 0 && m.peek(&p, k, member) || m.find(&p, k, member) {
		return false
	}
	m.insert(&p, k, member)
	return true
}

// AddAll adds members, and returns how many of them are new. If there are many, it adds them in the order of the set.
func (m *Set) AddAll(members [][]byte) (added int) {
	for i, member := range members {
		if (m.root != 0 || m.outgrown) && len(members)-i >= manyNames {
			// addSorted would rebuild the set in other blocks, but a caller that adds nothing keeps the old value.
			if added == 0 && m.Len() < len(members) && !slices.ContainsFunc(members, m.lacks) {
				return 0
			}
			return added + m.addSorted(members[i:])
		}
		if m.Add(member) {
			added++
		}
	}
	return added
}

func (m *Set) addSorted(members [][]byte) (added int) {
	size := m.Len()
	if size < len(members) {
		members = append(m.takeAll(), members...)
	}
	for _, o := range m.byHash(members, m.s.hash) {
		m.AddByHash(members[uint32(o)])
	}
	return m.Len() - size
}

// AddByHash is Add for a set that is to be ordered by hash even if all members are integers. It is faster if they are
// added in this order.
func (m *Set) AddByHash(member []byte) bool {
	member = m.s.keep(member)
	if m.Ascending() {
		m.convert()
	}
	k := uint64(m.s.hash(member))
	if added, done := m.addBare(k, member, true); done {
		return added
	}
	return m.append(k, member, member) || m.addHashed(k, member)
}

// convert orders the numbers by hash.
func (m *Set) convert() {
	old := Set{Container{s: m.s, run: bytes.Clone(m.run), size: m.size}}
	m.reset()
	old.Each(0, old.size, func(member []byte) bool { return m.addHashed(uint64(m.s.hash(member)), member) })
}

// addHashed adds a member with the hash k to a set that is ordered by hash, and reports whether the member is new.
func (m *Set) addHashed(k uint64, member []byte) bool {
	var p path
	if m.find(&p, k, member) {
		return false
	}
	m.insert(&p, k, member)
	return true
}

// Delete removes a member, and reports whether it was there.
func (m *Set) Delete(member []byte) bool {
	if m.Ascending() {
		n, ok := integer(member)
		i, found := m.findNumber(n)
		if !ok || !found {
			return false
		}
		m.Remove(i, 1)
		return true
	}
	var p path
	if !m.find(&p, uint64(m.s.hash(member)), member) {
		return false
	}
	m.remove(&p, 1)
	return true
}

// DeleteAll removes members, and returns how many of them were there.
func (m *Set) DeleteAll(members [][]byte) (deleted int) {
	if m.root != 0 && len(members) >= manyNames {
		return m.deleteNames(members)
	}
	for _, member := range members {
		if m.Delete(member) {
			deleted++
		}
	}
	return deleted
}

// Take calls f for the member with a rank, and then removes it.
func (m *Set) Take(rank int, f func(member []byte)) {
	if m.Ascending() {
		m.Each(rank, 1, func(member []byte) bool { f(member); return true })
		m.Remove(rank, 1)
		return
	}
	var p path
	m.seek(&p, rank)
	f(entry(m.at(p[0].block), m.width, p[0].i))
	m.remove(&p, 1)
}

// Remove deletes n members from a rank on. The time hardly depends on n.
func (m *Set) Remove(rank, n int) {
	if !m.Ascending() {
		m.removeRange(rank, n)
		return
	}
	width := int(m.run[2])
	at := integersHead + rank*width
	m.run = append(m.run[:at], m.run[at+n*width:]...)
	m.size -= n
}

// Each calls f for n members from a rank on, until f returns false. f must not change the set. A random member is one
// with a random rank.
func (m *Set) Each(rank, n int, f func(member []byte) bool) {
	if !m.Ascending() {
		m.each(rank, n, false, func(_ uint64, member []byte) bool { return f(member) })
		return
	}
	for i := rank; i < rank+n; i++ {
		m.s.number = strconv.AppendInt(m.s.number[:0], m.number(i), 10)
		if !m.s.visit(f, m.s.number) {
			return
		}
	}
}

// Scan calls f for at least n members from a cursor on: see [Hash.Scan].
func (m *Set) Scan(cursor uint64, n int, f func(member []byte)) (next uint64) {
	if m.Ascending() {
		m.Each(0, m.size, func(member []byte) bool { f(member); return true })
		return 0
	}
	return m.scan(cursor, n, func(_ uint64, member []byte) { f(member) })
}
