package types

import (
	"bytes"
	"cmp"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

type scored struct {
	member string
	score  float64
}

func byScore(a, b scored) int {
	return cmp.Or(cmp.Compare(a.score, b.score), cmp.Compare(a.member, b.member))
}

func members(z *SortedSet) []scored {
	all := []scored{}
	z.Each(0, z.Len(), false, func(member []byte, score float64) bool {
		all = append(all, scored{string(member), score})
		return true
	})
	return all
}

// TestSortedSetEqualsASlice compares random operations with those on a sorted slice. Most scores and hashes are equal.
func TestSortedSetEqualsASlice(t *testing.T) { // types:T3
	histories(t, 6, runSortedSet)
}

func FuzzSortedSet(f *testing.F) {
	f.Add(uint64(1), uint16(300))
	f.Fuzz(func(t *testing.T, seed uint64, n uint16) {
		runSortedSet(t, rand.New(rand.NewPCG(seed, 7)), int(n)%5000)
	})
}

func runSortedSet(t *testing.T, r *rand.Rand, steps int) {
	type pinned struct {
		view SortedSet
		want []scored
	}
	s, memory := newStore(90, 4)
	want, value, views := []scored{}, []byte(nil), []pinned(nil)
	grow, names, scores := 60, 1+r.IntN(600), []int{1, 5, 1000}[r.IntN(3)]
	var d drafts
	var before []scored // the draft
	for step := range steps {
		if step%200 == 0 {
			grow = 30 + r.IntN(50) // per cent of insertions
		}
		v, begins := d.open(r, s, value)
		z := *v.AsSortedSet()
		if begins {
			before = slices.Clone(want)
		}
		name := fmt.Sprint("m", r.IntN(names))
		if name == "m7" {
			name += string(bytes.Repeat([]byte{'-'}, 400))
		}
		at := slices.IndexFunc(want, func(e scored) bool { return e.member == name })
		score, ok := z.Score([]byte(name))
		rank, ranked := z.Rank([]byte(name))
		require.Equal(t, at >= 0, ok && ranked, "step %d: %s", step, name)
		if ok {
			require.Equal(t, want[at], scored{name, score}, "step %d", step)
			require.Equal(t, at, rank, "step %d: rank of %s", step, name)
		}
		switch i := r.IntN(100); {
		case i < grow:
			if ok {
				want = slices.Delete(want, at, at+1)
			}
			e := scored{name, float64(r.IntN(scores)) - float64(scores/2)}
			z.Set([]byte(name), e.score)
			at, _ = slices.BinarySearchFunc(want, e, byScore)
			want = slices.Insert(want, at, e)
		case i == 99 && len(want) > 0:
			i := r.IntN(len(want))
			n := 1 + r.IntN(len(want)-i)
			removal, pauses := (*Removal)(nil), 0
			if r.IntN(2) == 0 {
				s.Pause = func(Container) { pauses++ }
				removal = z.Prepare(i, n)
				s.Free(r.IntN(10))
				require.Equal(t, want, members(&z), "step %d: a prepared removal changes the set", step)
				pauses, s.work = 0, restWork // the next rest would pause
			}
			if removal != nil {
				z.Complete(removal)
			} else {
				z.Remove(i, n)
			}
			require.Zero(t, pauses, "step %d: a removal pauses", step)
			s.Pause = nil
			want = slices.Delete(want, i, i+n)
		case i >= 97:
			for range r.IntN(40) {
				e := scored{fmt.Sprint("n", step, len(want)), float64(r.IntN(2))}
				if len(want) > 0 {
					e.score += want[len(want)-1].score
				}
				z.Append([]byte(e.member), e.score)
				at, _ := slices.BinarySearchFunc(want, e, byScore)
				want = slices.Insert(want, at, e)
			}
		default:
			require.Equal(t, ok, z.Delete([]byte(name)), "step %d: %s was there", step, name)
			if ok {
				want = slices.Delete(want, at, at+1)
			}
		}
		switch r.IntN(40) {
		case 0:
			seen := want
			if d.steps > 0 {
				seen = before
			}
			views = append(views, pinned{SortedSet{d.pin(&z.Container, &value)}, slices.Clone(seen)})
		case 1:
			if len(views) > 0 {
				i := r.IntN(len(views))
				require.Equal(t, views[i].want, members(&views[i].view), "step %d, view %d", step, i)
				views[i].view.Release()
				views = slices.Delete(views, i, i+1)
			}
		case 2:
			s.Free(r.IntN(10))
		case 3:
			left := map[string]bool{}
			for _, e := range want {
				left[e.member] = true
			}
			some, there := chosen(r, func() string { return fmt.Sprint("m", r.IntN(names)) }, left)
			require.Equal(t, there, z.DeleteAll(some), "step %d", step)
			want = slices.DeleteFunc(want, func(e scored) bool { return !left[e.member] })
		}
		z.valid(t)
		if z.index.root != 0 {
			x := z.openIndex()
			x.valid(t)
		}
		bound := float64(r.IntN(scores)) - float64(scores/2)
		low, high := 0, 0
		for _, e := range want {
			if e.score < bound {
				low++
			}
			if e.score <= bound {
				high++
			}
		}
		require.Equal(t, [2]int{low, high}, [2]int{z.Below(bound, false), z.Below(bound, true)}, "step %d: below %g", step, bound)
		if scores == 1 {
			at, found := slices.BinarySearchFunc(want, scored{name, 0}, byScore)
			require.Equal(t, at, z.BelowMember([]byte(name), false), "step %d: below %s", step, name)
			if found {
				at++
			}
			require.Equal(t, at, z.BelowMember([]byte(name), true), "step %d: up to %s", step, name)
		}
		if step%20 == 0 {
			require.Equal(t, want, members(&z), "step %d", step)
		}
		var lost bool
		value, lost = d.close(r, &z.Container, value, func(old Container) { require.Equal(t, before, members(old.AsSortedSet()), "step %d: draft", step) })
		if lost {
			want = before
		}
	}
	if d.steps > 0 {
		d.Clear()
	}
	z := openSortedSet(s, value)
	z.Clear()
	for _, v := range views {
		require.Equal(t, v.want, members(&v.view), "view of a deleted set")
		v.view.Release()
	}
	memory.empty(t, s)
}

func TestScoresKeepTheirOrder(t *testing.T) {
	scores := []float64{math.Inf(-1), -math.MaxFloat64, -1.5, -math.SmallestNonzeroFloat64, 0, math.SmallestNonzeroFloat64, 1, math.Inf(1)}
	for i, score := range scores {
		require.Equal(t, score, keyScore(scoreKey(score)))
		require.True(t, i == 0 || scoreKey(scores[i-1]) < scoreKey(score), "%g", score)
	}
	z := Container{form: sortedSetForm}
	require.Equal(t, z.ordered(scoreKey(0)), z.ordered(scoreKey(math.Copysign(0, -1))), "both zeros are equal")
}

// TestScanReturnsEachMemberOnce scans while all scores change, and other members come and go.
func TestScanReturnsEachMemberOnce(t *testing.T) { // types:T8
	r := rand.New(rand.NewPCG(1, 8))
	s, _ := newStore(90, 4)
	z := openSortedSet(s, nil)
	for i := range 600 {
		z.Set(fmt.Append(nil, i), float64(i%10))
	}
	seen, cursor := map[string]int{}, uint64(0)
	for {
		cursor = z.Scan(cursor, 5, func(member []byte, _ float64) { seen[string(member)]++ })
		if cursor == 0 {
			break
		}
		for range 20 {
			z.Set(fmt.Append(nil, r.IntN(300)), r.Float64())
			if i := 300 + r.IntN(600); !z.Delete(fmt.Append(nil, i)) {
				z.Set(fmt.Append(nil, i), 1)
			}
		}
	}
	for i := range 300 {
		require.Equal(t, 1, seen[fmt.Sprint(i)], "member %d", i)
	}
}
