package types

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

// drafts lets some steps of a random test change a draft. In the end it either takes the place of the container, or is lost.
type drafts struct {
	Container     // the draft
	steps     int // that are left; 0: there is no draft
}

// open returns the container with a value, or its draft. begins is true in the first step of a draft.
func (d *drafts) open(r *rand.Rand, s *Store, value []byte) (t Container, begins bool) {
	if d.steps > 0 {
		return d.Container, false
	}
	if begins = r.IntN(20) == 0; begins {
		value = bytes.Clone(value)
		d.steps = 1 + r.IntN(20)
	}
	t = s.Open(value)
	if begins {
		t.Draft()
	}
	return t, begins
}

// close ends a step, and returns the value of the container. After the last step of a draft, check must compare the container with that
// before the draft. lost reports whether the draft has had no effect.
func (d *drafts) close(r *rand.Rand, t *Container, value []byte, check func(old Container)) (next []byte, lost bool) {
	if d.steps == 0 {
		return bytes.Clone(t.Value()), false
	}
	d.Container = *t
	if d.steps--; d.steps > 0 {
		return value, false
	}
	check(t.s.Open(bytes.Clone(value)))
	if r.IntN(3) == 0 {
		t.Clear()
		return value, true
	}
	old := t.s.Open(value)
	t.Merge(&old)
	return bytes.Clone(t.Value()), false
}

// pin takes a view of the container that has the value, or of t if there is no draft.
func (d *drafts) pin(t *Container, value *[]byte) (view Container) {
	if d.steps == 0 {
		return t.Pin()
	}
	old := t.s.Open(bytes.Clone(*value))
	old.as(&t.form)
	view = old.Pin()
	*value = bytes.Clone(old.Value())
	return view
}

// A store remembers in which leaf an element is. It must not do so after the leaf was merged with another one in a draft.
func TestMergeForgetsLeaves(t *testing.T) {
	name := func(i int) []byte { return fmt.Appendf(nil, "e%d", i) }
	for i := range simtest.Rounds(100) {
		s, _ := newStore(60, 4)
		m := openSet(s, nil)
		for j := range 300 {
			m.Add(name(j))
		}
		value := bytes.Clone(m.Value())
		draft := openSet(s, bytes.Clone(value))
		draft.Draft()
		for j := 100; j < 300; j++ {
			draft.Delete(name(j))
		}
		var l Lookup
		require.True(t, s.Lookup(&l, value, name(i)))
		for l.Read(); l.Descend(); l.Read() {
		}
		l.Find()
		draft.Merge(&m.Container)
		require.True(t, draft.Delete(name(i)))
		require.False(t, draft.Has(name(i)), "%s", name(i))
	}
}
