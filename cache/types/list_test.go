package types

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// listViews are views of a list with the elements that they must show.
type listViews []struct {
	view List
	want []string
}

func elements(l *List) []string {
	all := []string{}
	l.Each(0, l.Len(), false, func(e []byte) bool {
		all = append(all, string(e))
		return true
	})
	return all
}

// TestListEqualsASlice compares random operations with those on a slice, while views are taken and released.
func TestListEqualsASlice(t *testing.T) { // types:T3
	histories(t, 4, runList)
}

func FuzzList(f *testing.F) {
	f.Add(uint64(1), uint16(300))
	f.Fuzz(func(t *testing.T, seed uint64, n uint16) { runList(t, rand.New(rand.NewPCG(seed, 2)), int(n)%5000) })
}

func runList(t *testing.T, r *rand.Rand, steps int) {
	s, memory := newMarkingStore(60, 4)
	want, value, views := []string{}, []byte(nil), listViews{}
	grow := 60
	var d drafts
	var before []string // the draft
	for step := range steps {
		if step%200 == 0 {
			grow = 35 + r.IntN(40) // per cent of insertions
		}
		memory.compressSome(r, value, step/50%3, true)
		v, begins := d.open(r, s, value)
		l := *v.AsList()
		if begins {
			before = slices.Clone(want)
		}
		size := r.IntN(12)
		if r.IntN(50) == 0 {
			size = r.IntN(600)
		}
		e := strings.Repeat(string(rune('a'+r.IntN(26))), size)
		if r.IntN(4) == 0 {
			e = fmt.Sprint(r.Int64() >> r.IntN(64))
		}
		switch n := len(want); {
		case n == 0 || r.IntN(100) < grow:
			i := []int{0, n, r.IntN(n + 1)}[r.IntN(3)]
			if d.steps == 0 && (i == 0 || i == n) {
				value = l.Value()
				size := s.PushEnd(value, []byte(e), i == 0)
				require.Contains(t, []int{0, n + 1}, size, "step %d", step)
				l = openList(s, value)
			}
			if l.Len() == n {
				l.Insert(i, []byte(e))
			}
			want = slices.Insert(want, i, e)
			for r.IntN(10) > 0 && step%7 == 0 {
				l.Append([]byte(e))
				want = append(want, e)
			}
		case r.IntN(4) == 0:
			i := r.IntN(n)
			l.Set(i, []byte(e))
			want[i] = e
		default:
			i, many := []int{0, n - 1, r.IntN(n)}[r.IntN(3)], 1
			if r.IntN(40) == 0 {
				many = 1 + r.IntN(n-i)
			}
			equal := func(e []byte) { require.Equal(t, want[i], string(e), "step %d", step) }
			ends := d.steps == 0 && many == 1 && (i == 0 || i == n-1)
			if ends {
				value = l.Value()
			}
			switch {
			case ends && s.TakeEnd(value, i == 0, equal):
				l = openList(s, value)
			case many == 1 && r.IntN(2) == 0:
				l.Take(i, equal)
			default:
				l.Remove(i, many)
			}
			want = slices.Delete(want, i, i+many)
		}
		switch r.IntN(40) {
		case 0:
			seen := want
			if d.steps > 0 {
				seen = before
			}
			views = append(views, struct {
				view List
				want []string
			}{List{d.pin(&l.Container, &value)}, slices.Clone(seen)})
		case 1:
			if len(views) > 0 {
				i := r.IntN(len(views))
				require.Equal(t, views[i].want, elements(&views[i].view), "step %d, view %d", step, i)
				requireSearchable(t, &views[i].view, views[i].want)
				views[i].view.Release()
				views = slices.Delete(views, i, i+1)
			}
		case 2:
			s.Free(r.IntN(10))
		}
		l.valid(t)
		require.Equal(t, len(want), l.Len(), "step %d", step)
		if len(want) > 0 {
			i := r.IntN(len(want))
			require.Equal(t, want[i], string(l.Get(i)), "step %d: element %d", step, i)
			var back []string
			l.Each(i, min(i+1, 7), true, func(e []byte) bool { back = append(back, string(e)); return true })
			for j, e := range back {
				require.Equal(t, want[i-j], e, "step %d: element %d", step, i-j)
			}
		}
		if step%20 == 0 {
			require.Equal(t, want, elements(&l), "step %d", step)
		}
		requireSearchable(t, &l, want)
		var lost bool
		value, lost = d.close(r, &l.Container, value, func(old Container) { require.Equal(t, before, elements(old.AsList()), "step %d: draft", step) })
		if lost {
			want = before
		}
	}
	if d.steps > 0 {
		d.Clear()
	}
	l := openList(s, value)
	l.Clear()
	for _, v := range views {
		require.Equal(t, v.want, elements(&v.view), "view of a deleted list")
		v.view.Release()
	}
	memory.empty(t, s)
}
