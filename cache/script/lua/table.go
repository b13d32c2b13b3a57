package lua

import (
	"math"
	"math/bits"
)

// Table is a table of Lua.
//
// The elements with keys 1, 2, 3... are in a list, and all others in places that are found by hashing. Both grow together: when no
// place is free, the table counts its keys, and the list gets the largest size of which more than half is used. The order in which
// pairs returns elements follows from this, so the rules here are exactly those of Lua 5.1.
type Table struct {
	list   []Value
	places []place // a power of two, or none
	free   int     // all places from here on are taken
	meta   *Table
	state  *State // nil: the table remains when the script has ended
	id     uint32 // the hash of the table when it is a key
	access access
	sealed bool // scripts cannot read missing fields
	mark   mark
}

// access says whether scripts can change a table.
type access uint8

const (
	writable    access = iota
	copyOnWrite        // it belongs to an Instance: see State.change
	frozen
)

// place has an element. Elements whose keys have the same hash are chained.
type place struct {
	key, value Value
	next       int32 // the place of the next element of the chain, plus 1
}

const (
	placeSize = 40
	valueSize = 16
	tableSize = 96
)

// spend counts work for the script that has created the table. The script chooses the keys, so chains and gaps may have any length.
func (t *Table) spend(n int) {
	if t.state != nil {
		t.state.Spend(n)
	}
}

// Len returns an n for which element n exists and n+1 does not, or 0.
func (t *Table) Len() int {
	n := len(t.list)
	if n > 0 && t.list[n-1].n == kindNil {
		return t.border(0, n, func(i int) bool { return t.list[i-1].n != kindNil })
	}
	if len(t.places) == 0 {
		return n
	}
	low, high := n, n+1
	for t.At(high).n != kindNil {
		low, high = high, high*2
		if high > math.MaxInt32 { // only a table that was built for it comes here
			for low = 1; t.At(low).n != kindNil; low++ {
			}
			t.spend((low + 32) * elementWork)
			return low - 1
		}
	}
	return t.border(low, high, func(i int) bool { return t.At(i).n != kindNil })
}

// border returns an element between low, which exists or is 0, and high, which does not exist, whose successor does not exist.
func (t *Table) border(low, high int, exists func(int) bool) int {
	if t.state != nil {
		t.spend(bits.Len(uint(high-low)) * elementWork >> t.state.discount)
	}
	for high-low > 1 {
		if middle := (low + high) / 2; exists(middle) {
			low = middle
		} else {
			high = middle
		}
	}
	return low
}

// At returns the element with an integer as its key.
func (t *Table) At(i int) Value {
	if uint(i-1) < uint(len(t.list)) {
		return t.list[i-1]
	}
	if p := t.findNumber(float64(i)); p != nil {
		return *p
	}
	return Nil
}

// Field returns the element with a string as its key.
func (t *Table) Field(name string) Value {
	s := str{s: name}
	if p := t.findString(&s); p != nil {
		return *p
	}
	return Nil
}

// Next returns the element after the one with the key, in the order of pairs, and the first one after nil. After the last element, the
// key is nil.
func (t *Table) Next(after Value) (key, value Value) {
	key, value, _ = t.next(after)
	return key, value
}

// Get returns the element with any key.
func (t *Table) Get(key Value) Value {
	if p := t.find(key); p != nil {
		return *p
	}
	return Nil
}

// find returns the place for the value of a key, or nil if the key has none.
func (t *Table) find(key Value) *Value {
	switch {
	case key.isNumber():
		f := key.num()
		if i := int(int32(f)); float64(i) == f && uint(i-1) < uint(len(t.list)) {
			return &t.list[i-1]
		}
		return t.findNumber(f)
	case key.n == kindString:
		return t.findString(key.str())
	case key.n == kindNil || len(t.places) == 0:
		return nil
	}
	for p := &t.places[t.home(key)]; ; p = &t.places[p.next-1] {
		if equal(p.key, key) {
			return &p.value
		}
		if p.next == 0 {
			return nil
		}
		t.spend(elementWork)
	}
}

func (t *Table) findNumber(f float64) *Value {
	if len(t.places) == 0 {
		return nil
	}
	for p := &t.places[t.homeOfNumber(f)]; ; p = &t.places[p.next-1] {
		if p.key.isNumber() && p.key.num() == f {
			return &p.value
		}
		if p.next == 0 {
			return nil
		}
		t.spend(elementWork)
	}
}

func (t *Table) findString(s *str) *Value {
	if len(t.places) == 0 {
		return nil
	}
	hash := s.hash
	if hash == 0 {
		hash = s.sum()
	}
	for p := &t.places[hash&uint32(len(t.places)-1)]; ; p = &t.places[p.next-1] {
		if p.key.n == kindString {
			if k := p.key.str(); k == s {
				return &p.value
			} else if k.hash == hash {
				if t.spend(len(k.s) / 4); k.s == s.s {
					return &p.value
				}
			}
		}
		if p.next == 0 {
			return nil
		}
		t.spend(elementWork)
	}
}

// home returns the index of the place where the element belongs if it is free.
func (t *Table) home(key Value) uint32 {
	mask := uint32(len(t.places) - 1)
	switch {
	case key.isNumber():
		return t.homeOfNumber(key.num())
	case key.n == kindString:
		return key.str().sum() & mask
	case key.n == kindFalse:
		return 0
	case key.n == kindTrue:
		return 1 & mask
	}
	return idOf(key) % (mask | 1)
}

func (t *Table) homeOfNumber(f float64) uint32 {
	if f == 0 {
		return 0
	}
	b := math.Float64bits(f)
	return (uint32(b) + uint32(b>>32)) % (uint32(len(t.places)-1) | 1)
}

// idOf returns the hash of an object. Lua uses its address, which changes from run to run.
func idOf(v Value) uint32 {
	switch v.n {
	case kindTable:
		return v.table().id
	case kindFunction:
		return v.function().id
	case kindNative:
		return v.native().id
	case kindThread:
		return v.thread().id
	}
	return 0
}

// next returns the element after the one with the key, or the first one if the key is nil. It returns nil as the key after the last
// one. It reports whether the given key was in the table.
func (t *Table) next(key Value) (k, v Value, ok bool) {
	i := 0
	if key.n != kindNil {
		if i = t.indexOf(key); i < 0 {
			return Nil, Nil, false
		}
		i++
	}
	for ; i < len(t.list); i++ {
		if t.list[i].n != kindNil {
			return number(float64(i + 1)), t.list[i], true
		}
		t.spend(elementWork)
	}
	for i -= len(t.list); i < len(t.places); i++ {
		if p := &t.places[i]; p.value.n != kindNil {
			return p.key, p.value, true
		}
		t.spend(elementWork)
	}
	return Nil, Nil, true
}

// all yields the elements in the order of next. The table must not change meanwhile.
func (t *Table) all(yield func(key, value Value) bool) {
	t.spend((len(t.list) + len(t.places)) * elementWork)
	for i, v := range t.list {
		if v.n != kindNil && !yield(number(float64(i+1)), v) {
			return
		}
	}
	for i := range t.places {
		if p := &t.places[i]; p.value.n != kindNil && !yield(p.key, p.value) {
			return
		}
	}
}

// indexOf returns the position of a key in the order of next, or -1.
func (t *Table) indexOf(key Value) int {
	if key.isNumber() {
		if f := key.num(); float64(int32(f)) == f && uint(int32(f)-1) < uint(len(t.list)) {
			return int(f) - 1
		}
	}
	if len(t.places) == 0 {
		return -1
	}
	for i := t.home(key); ; i = uint32(t.places[i].next - 1) {
		p := &t.places[i]
		t.spend(elementWork + comparing(p.key, key))
		if equal(p.key, key) {
			return len(t.list) + int(i)
		} else if p.next == 0 {
			return -1
		}
	}
}

// set stores an element. The key is not nil and not NaN. It returns the number of bytes by which the table has grown.
func (t *Table) set(key, value Value) (grown int) {
	p := t.find(key)
	if p == nil {
		if p, grown = t.add(key); p == nil {
			return grown + t.set(key, value)
		}
	}
	*p = value
	return grown
}

// add returns a place for a new key. If none is free, the table grows, and add returns nil.
func (t *Table) add(key Value) (*Value, int) {
	if len(t.places) == 0 {
		return nil, t.grow(key)
	}
	at := t.home(key)
	home := &t.places[at]
	if home.value.n == kindNil {
		home.key = key
		return &home.value, 0
	}
	free := t.freePlace()
	if free < 0 {
		return nil, t.grow(key)
	}
	other := t.home(home.key)
	if other == at {
		p := &t.places[free]
		p.key, p.next, home.next = key, home.next, int32(free+1)
		return &p.value, 0
	}
	// The element here belongs to another chain. It moves to the free place.
	for uint32(t.places[other].next-1) != at {
		other = uint32(t.places[other].next - 1)
		t.spend(elementWork)
	}
	t.places[other].next = int32(free + 1)
	t.places[free] = *home
	*home = place{key: key}
	return &home.value, 0
}

func (t *Table) freePlace() int {
	for t.free > 0 {
		t.free--
		if t.places[t.free].key.n == kindNil {
			return t.free
		}
	}
	return -1
}

// counts has the numbers of integer keys: counts[i] of those above 2^(i-1) and up to 2^i.
type counts [33]int

func (c *counts) add(key Value) int {
	if !key.isNumber() {
		return 0
	}
	f := key.num()
	if f < 1 || f > 1<<26 || f != math.Trunc(f) {
		return 0
	}
	c[bits.Len(uint(f)-1)]++
	return 1
}

// grow makes room for a new key. It returns the number of bytes by which the table has grown.
func (t *Table) grow(key Value) int {
	var c counts
	all := 0
	for i, v := range t.list {
		if v.n != kindNil {
			c[bits.Len(uint(i))]++
			all++
		}
	}
	integers := all
	for i := range t.places {
		if p := &t.places[i]; p.value.n != kindNil {
			integers += c.add(p.key)
			all++
		}
	}
	integers += c.add(key)
	all++

	size, inList, sum := 0, 0, 0
	for i := 0; i < len(c) && 1<<i/2 < integers; i++ {
		if sum += c[i]; c[i] > 0 && sum > 1<<i/2 {
			size, inList = 1<<i, sum
		}
		if sum == integers {
			break
		}
	}
	return t.resize(size, all-inList)
}

func (t *Table) newList(n int) []Value {
	if t.state == nil {
		return make([]Value, n)
	}
	return t.state.memory.values.some(n)
}

func (t *Table) newPlaces(n int) []place {
	if t.state == nil {
		return make([]place, n)
	}
	return t.state.memory.places.some(n)
}

// resize gives the list and the places new sizes. It returns the number of bytes by which the table has grown. Places that are only
// replaced count in full: a script can make this happen again and again by removing and adding keys.
func (t *Table) resize(list, places int) int {
	if places > 0 {
		places = 1 << bits.Len(uint(places-1))
	}
	grown := max(list-len(t.list), 0)*valueSize + places*placeSize
	if places > len(t.places) {
		grown -= len(t.places) * placeSize
	}
	if t.state != nil && list > len(t.list) {
		t.state.expect(list*valueSize + places*placeSize)
	} else if t.state != nil {
		t.state.expect(places * placeSize)
	}
	oldList, oldPlaces := t.list, t.places
	switch {
	case list > cap(oldList):
		t.list = t.newList(list)
		copy(t.list, oldList)
	case list > len(oldList):
		t.list = oldList[:list]
	}
	t.places, t.free = nil, places
	if places > 0 {
		t.places = t.newPlaces(places)
	}
	if list < len(oldList) {
		t.list = oldList[:list]
		for i, v := range oldList[list:] {
			if v.n != kindNil {
				t.set(number(float64(list+i+1)), v)
			}
		}
		clear(oldList[list:])
	}
	for i := len(oldPlaces) - 1; i >= 0; i-- {
		if p := &oldPlaces[i]; p.value.n != kindNil {
			t.set(p.key, p.value)
		}
	}
	return grown
}
