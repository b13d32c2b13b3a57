package types

import "encoding/binary"

// Map has values in the order of their keys. A key is a number and a name: names are compared if the numbers are equal. Streams
// are maps with several kinds of keys, and elements of one kind arrive in their order. So most keys should differ in their
// numbers, which are found faster, and have no name.
type Map struct{ Container }

const mapWidth = 8 // bytes of a key

var mapForm = form{small: mapWidth, large: mapWidth, pairs: true, runs: true}

// Rank returns the number of keys before a key, and reports whether the key is there.
func (m *Map) Rank(k uint64, name []byte) (rank int, ok bool) {
	var p path
	ok = m.find(&p, k, name)
	return m.rank(&p), ok
}

// get finds a key, and remembers its place for the next time. Streams read a few keys again and again.
func (m *Map) get(p *path, k uint64, name []byte) bool {
	if !m.peek(p, k, name) {
		return false
	}
	if p[0].block != 0 && m.view == nil {
		m.s.remember(m.annex, m.root, p[0].block, p[0].i, k)
	}
	return true
}

// Get returns the value of a key. It is valid until the next change of any container.
func (m *Map) Get(k uint64, name []byte) (value []byte, ok bool) {
	var s Spot
	if !m.Locate(&s, k, name) {
		return nil, false
	}
	return s.Value(), true
}

// Edit is Get for a caller that changes the bytes of the value.
func (m *Map) Edit(k uint64, name []byte) (value []byte, ok bool) {
	if !m.Shared() {
		return m.Get(k, name)
	}
	var p path
	if !m.get(&p, k, name) {
		return nil, false
	}
	_, value = pair(entry(m.edit(p[0].block), m.width, p[0].i))
	return value, true
}

// At returns the key with a rank and its value.
func (m *Map) At(rank int) (k uint64, name, value []byte) {
	var p path
	m.seek(&p, rank)
	b := m.at(p[0].block)
	name, value = pair(entry(b, m.width, p[0].i))
	return key(b, m.width, p[0].i), name, value
}

// Set sets the value of a key, and reports whether the key is new.
func (m *Map) Set(k uint64, name, value []byte) (added bool) {
	e := m.s.pairEntry(name, value)
	if m.replaceKnown(k, e) {
		return false
	}
	var p path
	if m.find(&p, k, m.name(e)) {
		m.replace(&p, k, e)
		return false
	}
	m.insert(&p, k, e)
	return true
}

// replaceKnown replaces an entry that Get has just found, without a search. It returns false, and changes nothing, if
// the entry is not known or its leaf might have to be split or merged.
func (m *Map) replaceKnown(k uint64, e []byte) bool {
	leaf := m.leafOf(k)
	if leaf == 0 {
		return false
	}
	b, i := m.at(leaf), int(m.s.knownAt(k).place)
	if i >= count(b) || key(b, m.width, i) != k {
		return false
	}
	old := entry(b, m.width, i)
	before, growth := used(b), cost(m.width, len(e))-cost(m.width, len(old))
	if after := before + growth; string(m.name(old)) != string(m.name(e)) || after > m.s.leaf && count(b) > 1 ||
		after < m.s.leaf/3 && growth < 0 {
		return false
	}
	if growth == 0 {
		copy(entry(m.edit(leaf), m.width, i), e)
		return true
	}
	b = m.change(leaf, before+max(growth, 0))
	cut(b, m.width, i, i+1)
	put(b, m.width, i, k, e)
	if growth > 0 {
		m.gain(len(b) - before) // a Spot may use the rest of the block
	} else {
		m.fit(leaf)
	}
	return true
}

// AddRun adds n ascending keys with the same value. The map must not have a key from the first to the last one: otherwise AddRun changes nothing
// and returns false.
func (m *Map) AddRun(n int, key func(i int) (k uint64, name []byte), value []byte) bool {
	k, name := key(0)
	var p path
	if m.find(&p, k, name) {
		return false
	}
	if behind := p; n > 1 && m.next(&behind) {
		if k, name = key(n - 1); m.compare(m.at(behind[0].block), behind[0].i, k, name) <= 0 {
			return false
		}
	}
	for i := 0; i < n; {
		bound := m.bound(&p)
		if k, name = key(i); i > 0 && k >= bound {
			m.find(&p, k, name)
			bound = m.bound(&p)
		}
		b, e := m.at(p[0].block), m.s.pairEntry(name, value)
		if p[0].block == 0 || p[0].i < count(b) || used(b)+cost(m.width, len(e)) <= m.s.leaf {
			m.insert(&p, k, e)
			p[0].i++
			i++
			continue
		}
		// The leaf is full, and the keys belong behind it.
		leaf, first := &m.s.tail, i
		leaf.take() // another container may have been abandoned
		for more := true; more; {
			leaf.add(m.width, k, e)
			if i++; i == n {
				break
			}
			k, name = key(i)
			e = m.s.pairEntry(name, value)
			more = k < bound && leaf.size()+cost(m.width, len(e)) <= m.s.leaf
		}
		m.insertLeaf(&p, leaf.take(), i-first)
	}
	return true
}

// Extend makes the value with a rank longer, and returns it. more returns the number of new bytes, which are undefined. If it is 0, Extend
// changes nothing and returns nil.
func (m *Map) Extend(rank int, more func(k uint64, name, value []byte) int) (value []byte) {
	var p path
	m.seek(&p, rank)
	i, block := p[0].i, p[0].block
	b := m.at(block)
	name, value := pair(entry(b, m.width, i))
	n := more(key(b, m.width, i), name, value)
	if n == 0 {
		return nil
	}
	all, short := used(b), headBytes+m.width*count(b)+i
	if size := int(b[short]); size < long && size+n >= long || all+n > m.s.leaf && count(b) > 1 {
		e := append(m.s.buffer(), entry(b, m.width, i)...)
		e = append(e, make([]byte, n)...)
		m.s.scratch = e
		m.replace(&p, key(b, m.width, i), e)
		_, _, value = m.At(rank)
		return value
	}
	m.gain(n)
	if block == 0 || m.newest() != nil {
		b = m.change(block, all+n)
	} else if all+n > len(b) { // the next extensions need no other memory: see Fit
		m.memory().Resize(block, (all+n)/4*5)
		b = m.at(block)
	}
	from := offset(b, m.width, i)
	end := from + length(b, b[short], from)
	copy(b[end+n:], b[end:all])
	if b[short] == long {
		binary.LittleEndian.PutUint32(b[from:], uint32(end-from-4+n))
	} else {
		b[short] += byte(n)
	}
	setHead(b, count(b), all+n)
	return b[end-len(value) : end+n : end+n]
}

// Fit gives back the memory that Extend has reserved for the value with a rank.
func (m *Map) Fit(rank int) {
	var p path
	m.seek(&p, rank)
	m.fit(p[0].block)
}

// Delete removes a key, and reports whether it was there.
func (m *Map) Delete(k uint64, name []byte) bool {
	var p path
	if !m.find(&p, k, name) {
		return false
	}
	m.remove(&p, 1)
	return true
}

// Remove deletes n keys from a rank on. The time hardly depends on n.
func (m *Map) Remove(rank, n int) {
	m.s.version++ // see State
	m.removeRange(rank, n)
}

// Each calls f for n keys from a rank on, or backwards from it, until f returns false. f must not change the map.
func (m *Map) Each(rank, n int, back bool, f func(k uint64, name, value []byte) bool) {
	m.each(rank, n, back, func(k uint64, e []byte) bool {
		name, value := pair(e)
		return f(k, name, value)
	})
}

// EachFrom calls f for the keys from a key on, or backwards from it, until f returns false. If the map does not have the key, EachFrom
// begins at the one before it, if there is one. f must not change the map.
func (m *Map) EachFrom(k uint64, name []byte, back bool, f func(k uint64, name, value []byte) bool) {
	if m.Len() == 0 {
		return
	}
	var p path
	if !m.find(&p, k, name) {
		if p[0].i--; p[0].i < 0 && !m.before(&p) {
			p[0].i = 0
		}
	}
	m.eachFrom(&p, m.Len(), back, func(k uint64, e []byte) bool {
		name, value := pair(e)
		return f(k, name, value)
	})
}

// State identifies a tree at some time.
type State struct {
	version uint64
	annex   uint32 // each one numbers its blocks anew
	root    uint32
}

// State returns a value that only this map has, until a container of the store gets or loses a block, or Remove is called. ok is false if the
// map is a view or so small that it has no blocks.
func (m *Map) State() (s State, ok bool) {
	return State{m.s.version, m.annex, m.root}, m.root != 0 && m.view == nil
}
