package types

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

// lengthIndex is a Derived that needs one slice for each entry.
type lengthIndex struct{ entries int }

func (x *lengthIndex) Bytes() int { return 10 * x.entries }

func (x *lengthIndex) Advance(m *Map) bool {
	x.entries = min(x.entries+1, m.Len())
	return x.entries < m.Len()
}

func TestDerivedStateFollowsItsMapAndEndsWithIt(t *testing.T) {
	s, _ := newStore(64, 4)
	var value []byte
	change := func(f func(*Map)) {
		v := s.Open(value)
		f(v.AsMap())
		value = v.Settle()
	}
	grow := func(m *Map) {
		for range 20 {
			m.Set(uint64(m.Len()), nil, []byte("entry"))
		}
	}
	finish := func() {
		for s.AdvanceDerived() {
		}
	}
	change(grow)
	change(func(m *Map) { m.SetDerived(new(lengthIndex)) })
	change(grow)
	finish()
	assert.Equal(t, 400, s.DerivedBytes())

	change(func(m *Map) { m.Derived().(*lengthIndex).entries = 3 })
	assert.Equal(t, 30, s.DerivedBytes())
	change((*Map).Clear)
	finish()
	assert.Zero(t, s.DerivedBytes())
	change(grow)
	change(func(m *Map) { assert.Nil(t, m.Derived()) })
}
