package types

import (
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
)

func setMembers(m *Set) map[string]bool {
	all := map[string]bool{}
	m.Each(0, m.Len(), func(member []byte) bool {
		all[string(member)] = true
		return true
	})
	return all
}

// chosen returns names to delete, and how many of them are in want. It deletes these there.
func chosen[V any](r *rand.Rand, name func() string, want map[string]V) (names [][]byte, there int) {
	for range r.IntN(4 * manyNames) {
		s := name()
		names = append(names, []byte(s))
		if _, ok := want[s]; ok {
			there++
			delete(want, s)
		}
	}
	return names, there
}

// TestSetEqualsAMap compares random operations with those on a map. Half of the sets begin with integers alone.
func TestSetEqualsAMap(t *testing.T) { // types:T3
	histories(t, 6, runSet)
}

func FuzzSet(f *testing.F) {
	f.Add(uint64(1), uint16(300))
	f.Fuzz(func(t *testing.T, seed uint64, n uint16) { runSet(t, rand.New(rand.NewPCG(seed, 10)), int(n)%5000) })
}

func runSet(t *testing.T, r *rand.Rand, steps int) {
	type pinned struct {
		view Set
		want map[string]bool
	}
	s, memory := newStore(60+r.IntN(2)*100, 4) // the longer leaves have room for a set that becomes bare
	want, value, views := map[string]bool{}, []byte(nil), []pinned(nil)
	grow, names, texts := 60, 1+r.IntN(1000), r.IntN(2)*r.IntN(3)
	var d drafts
	var before map[string]bool // the draft
	for step := range steps {
		if step%200 == 0 {
			grow = 30 + r.IntN(60) // per cent of insertions
		}
		v, begins := d.open(r, s, value)
		m := *v.AsSet()
		if step%100 < 90 {
			m.AllowBare()
		}
		if begins {
			before = maps.Clone(want)
		}
		member := fmt.Sprint((r.IntN(names) - names/2) * []int{1, 1, 1, 1000, 1 << 40}[r.IntN(5)])
		if r.IntN(100) < texts {
			member = "0" + member
		}
		present := want[member]
		require.Equal(t, present, m.Has([]byte(member)), "step %d: %s", step, member)
		if r.IntN(100) < grow {
			require.Equal(t, !present, m.Add([]byte(member)), "step %d: %s is new", step, member)
			want[member] = true
		} else {
			require.Equal(t, present, m.Delete([]byte(member)), "step %d: %s was there", step, member)
			delete(want, member)
		}
		switch r.IntN(43) {
		case 40:
			rank := r.IntN(m.Len() + 1)
			n := r.IntN(min(m.Len()-rank, 1+r.IntN(50)) + 1)
			m.Each(rank, n, func(member []byte) bool { delete(want, string(member)); return true })
			m.Remove(rank, n)
		case 42:
			if m.Len() > 0 {
				m.Take(r.IntN(m.Len()), func(member []byte) {
					require.True(t, want[string(member)], "step %d", step)
					delete(want, string(member))
				})
			}
		case 39:
			some, there := chosen(r, func() string { return fmt.Sprint(r.IntN(names) - names/2) }, want)
			require.Equal(t, there, m.DeleteAll(some), "step %d", step)
		case 37:
			some, _ := chosen(r, func() string { return fmt.Sprint(r.IntN(names) - names/2) }, maps.Clone(want))
			size := len(want)
			for _, member := range some {
				want[string(member)] = true
			}
			require.Equal(t, len(want)-size, m.AddAll(some), "step %d", step)
		case 38:
			rank, ranks := 0, []uint32(nil)
			m.Each(0, m.Len(), func(member []byte) bool {
				if r.IntN(3) == 0 {
					ranks = append(ranks, uint32(rank))
				}
				rank++
				return true
			})
			m.TakeAll(ranks, func(member []byte) {
				require.True(t, want[string(member)], "step %d", step)
				delete(want, string(member))
			})
		case 41:
			require.Equal(t, !want[member], m.AddByHash([]byte(member)))
			want[member] = true
			require.False(t, m.Ascending(), "step %d", step)
		case 0:
			seen := want
			if d.steps > 0 {
				seen = before
			}
			views = append(views, pinned{Set{d.pin(&m.Container, &value)}, maps.Clone(seen)})
		case 1:
			if len(views) > 0 {
				i := r.IntN(len(views))
				require.Equal(t, views[i].want, setMembers(&views[i].view), "step %d, view %d", step, i)
				views[i].view.Release()
				views = slices.Delete(views, i, i+1)
			}
		case 2:
			s.Free(r.IntN(10))
		}
		require.Equal(t, len(want), m.Len(), "step %d", step)
		if !m.Ascending() {
			m.valid(t)
		}
		if step%20 == 0 {
			require.Equal(t, want, setMembers(&m), "step %d", step)
			scanned := map[string]bool{}
			for cursor := m.Scan(0, 9, func(e []byte) { scanned[string(e)] = true }); cursor != 0; {
				cursor = m.Scan(cursor, 9, func(e []byte) { scanned[string(e)] = true })
			}
			require.Equal(t, want, scanned, "step %d: scan", step)
		}
		var lost bool
		value, lost = d.close(r, &m.Container, value, func(old Container) { require.Equal(t, before, setMembers(old.AsSet()), "step %d: draft", step) })
		if lost {
			want = before
		}
	}
	if d.steps > 0 {
		d.Clear()
	}
	m := openSet(s, value)
	m.Clear()
	for _, v := range views {
		require.Equal(t, v.want, setMembers(&v.view), "view of a deleted set")
		v.view.Release()
	}
	memory.empty(t, s)
}

func TestSmallSetsOfIntegersAscend(t *testing.T) {
	s, _ := newStore(0, 0)
	m := openSet(s, nil)
	numbers := []int64{5, -3, 70000, math.MaxInt64, 0, math.MinInt64, -40000, 12}
	for _, n := range numbers {
		require.True(t, m.Add(strconv.AppendInt(nil, n, 10)))
	}
	slices.Sort(numbers)
	m.Each(0, m.Len(), func(member []byte) bool {
		require.Equal(t, fmt.Sprint(numbers[0]), string(member))
		numbers = numbers[1:]
		return true
	})
	require.Empty(t, numbers)
}

func TestOnlyPrintedIntegersAreIntegers(t *testing.T) {
	for _, text := range []string{"0", "-1", "9223372036854775807", "-9223372036854775808"} {
		n, ok := integer([]byte(text))
		require.True(t, ok && fmt.Sprint(n) == text, text)
	}
	for _, text := range []string{"", "-", "-0", "007", "+1", " 1", "1 ", "1-", "1-2", "--1", "a", "1a", "9223372036854775808", "-9223372036854775809",
		"18446744073709551616", "18446744073709551617", "99999999999999999999"} {
		_, ok := integer([]byte(text))
		require.False(t, ok, text)
	}
}

// A command that adds nothing does not store the value again.
func TestAddingOnlyPresentMembersKeepsTheValueValid(t *testing.T) {
	s, _ := newStore(0, 0)
	var members [][]byte
	for i := range 400 {
		members = append(members, fmt.Appendf(nil, "m%03d", i%200))
	}
	m := openSet(s, nil)
	require.Equal(t, 200, m.AddAll(members))
	stored := slices.Clone(m.Value())
	require.Zero(t, m.AddAll(members))
	s.Free(100)
	m = openSet(s, stored)
	allFound(t, &m, 200, func(int) bool { return true })
}
