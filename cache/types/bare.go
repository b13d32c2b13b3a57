package types

import (
	"bytes"
	"sort"
)

// A bare set is a small set whose leaf doesn't store keys (the members' hashes). It has the same order as any other
// set, so a search hashes each member that it compares. In the value, the leaf is followed by one byte that holds
// Container.outgrown.
//
// Scripts in old log entries can observe a set's memory usage, and must see the size that it would have with keys. That
// size depends on the order of the changes. So without [Set.AllowBare], a set only stays bare while [Set.AddByHash]
// receives the members in hash order, as it does from a snapshot. [Set.AddKeys] can then rebuild exactly the tree that
// the set would have had.
const (
	minBare    = 8   // members; with fewer, the keys take little memory
	maxBare    = 128 // members; a larger set gets keys
	bareLeaves = 4   // a set larger than this many leaves gets keys, because every change copies the value
)

// Bare reports whether the container is a bare set. Its type must already be known.
func (t *Container) Bare() bool { return t.width == 0 && t.form == setForm }

// AllowBare lets an open set become and stay bare, regardless of the order in which its members arrive.
func (m *Set) AllowBare() { m.mayBeBare = true }

// findBare is find for a bare set.
func (t *Container) findBare(p *path, k uint64, member []byte) (found bool) {
	p[0].block = 0
	p[0].i = sort.Search(t.size, func(i int) bool {
		e := entry(t.run, 0, i)
		if hash := uint64(t.s.hash(e)); hash != k {
			return hash > k
		}
		order := bytes.Compare(e, member)
		found = found || order == 0
		return order >= 0
	})
	return found
}

// addBare adds a member with hash k if the set is bare or can become bare. If done is false, the set has keys, and the
// caller must still add the member. byHash is true if the caller is AddByHash.
func (m *Set) addBare(k uint64, member []byte, byHash bool) (added, done bool) {
	if m.root != 0 || !m.Bare() && m.size < minBare {
		return false, false
	}
	var p path
	found := m.find(&p, k, member)
	if found && m.mayBeBare {
		return false, true
	}
	keys := m.width * m.size
	size := used(m.run) - keys + cost(0, len(member))
	allowed := m.mayBeBare || byHash && p[0].i == m.size
	if !allowed || m.size >= maxBare || size > bareLeaves*m.s.leaf {
		m.AddKeys()
		return false, false
	}
	if keys > 0 {
		m.run, m.width = append(m.run[:headBytes], m.run[headBytes+keys:]...), 0
		setHead(m.run, m.size, len(m.run))
	}
	put(m.change(0, size), 0, p[0].i, 0, member)
	m.size++
	m.outgrown = m.outgrown || size+int(m.small)*m.size > m.s.leaf
	return true, true
}

// AddKeys converts a bare set to one with keys. It doesn't modify the value that the set was opened from.
func (m *Set) AddKeys() {
	if !m.Bare() {
		return
	}
	old := m.Container
	m.run = make([]byte, 0, m.s.leaf)
	m.reset()
	old.each(0, old.size, false, func(_ uint64, member []byte) bool {
		k := uint64(m.s.hash(member))
		return m.append(k, member, member) || m.addHashed(k, member)
	})
	if old.outgrown && m.root == 0 {
		m.moveRunToBlock()
	}
}
