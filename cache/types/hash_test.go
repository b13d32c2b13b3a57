package types

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func fields(h *Hash) map[string]string {
	all := map[string]string{}
	h.Each(0, h.Len(), func(field, value []byte) bool {
		all[string(field)] = string(value)
		return true
	})
	return all
}

// TestHashEqualsAMap compares random operations with those on a map. Many fields have equal hashes, so these are split
// over leaves, and the fields from which inner blocks have their keys are removed.
func TestHashEqualsAMap(t *testing.T) { // types:T3
	histories(t, 4, runHash)
}

func FuzzHash(f *testing.F) {
	f.Add(uint64(1), uint16(300))
	f.Fuzz(func(t *testing.T, seed uint64, n uint16) { runHash(t, rand.New(rand.NewPCG(seed, 4)), int(n)%5000) })
}

func runHash(t *testing.T, r *rand.Rand, steps int) {
	type pinned struct {
		view Hash
		want map[string]string
	}
	s, memory := newMarkingStore(60, 4)
	want, order, value, views := map[string]string{}, []string{}, []byte(nil), []pinned(nil)
	grow, names := 60, 1+r.IntN(600)
	var d drafts
	var before map[string]string // the draft
	var orderBefore []string
	for step := range steps {
		if step%200 == 0 {
			grow = 30 + r.IntN(50) // per cent of insertions
		}
		memory.compressSome(r, value, step/50%3*4, false)
		v, begins := d.open(r, s, value)
		h := *v.AsHash()
		if begins {
			before, orderBefore = maps.Clone(want), slices.Clone(order)
		}
		field := fmt.Sprint("f", r.IntN(names))
		got, ok := h.Get([]byte(field))
		old, present := want[field]
		require.Equal(t, present, ok, "step %d: %s", step, field)
		require.Equal(t, old, string(got), "step %d: %s", step, field)
		if r.IntN(100) < grow {
			size := r.IntN(12)
			if r.IntN(50) == 0 {
				size = r.IntN(600)
			}
			v := strings.Repeat(string(rune('a'+r.IntN(26))), size)
			if r.IntN(3) == 0 {
				v = numberLike[r.IntN(len(numberLike))]
			}
			set := h.Set
			if r.IntN(4) == 0 {
				set = h.Append
			}
			require.Equal(t, !present, set([]byte(field), []byte(v)), "step %d: %s is new", step, field)
			want[field] = v
			if !present {
				order = append(order, field)
			}
		} else {
			require.Equal(t, present, h.Delete([]byte(field)), "step %d: %s was there", step, field)
			delete(want, field)
			order = slices.DeleteFunc(order, func(s string) bool { return s == field })
		}
		switch r.IntN(40) {
		case 0:
			seen := want
			if d.steps > 0 {
				seen = before
			}
			views = append(views, pinned{Hash{d.pin(&h.Container, &value)}, maps.Clone(seen)})
		case 1:
			if len(views) > 0 {
				i := r.IntN(len(views))
				require.Equal(t, views[i].want, fields(&views[i].view), "step %d, view %d", step, i)
				views[i].view.Release()
				views = slices.Delete(views, i, i+1)
			}
		case 2:
			s.Free(r.IntN(10))
		case 3:
			some, there := chosen(r, func() string { return fmt.Sprint("f", r.IntN(names)) }, want)
			require.Equal(t, there, h.DeleteAll(some), "step %d", step)
			order = slices.DeleteFunc(order, func(s string) bool { _, ok := want[s]; return !ok })
		case 4:
			var pairs [][]byte
			size := len(want)
			for i := range r.IntN(4 * manyNames) {
				field := fmt.Sprint("f", r.IntN(names))
				if _, ok := want[field]; !ok {
					order = append(order, field)
				}
				want[field] = fmt.Sprint(i)
				pairs = append(pairs, []byte(field), []byte(want[field]))
			}
			require.Equal(t, len(want)-size, h.SetAll(pairs), "step %d", step)
		}
		h.valid(t)
		if step%20 == 0 {
			require.Equal(t, want, fields(&h), "step %d", step)
			requireOutlined(t, &h, want)
		}
		if h.root == 0 {
			i := 0
			h.Each(0, h.Len(), func(field, _ []byte) bool {
				require.Equal(t, order[i], string(field), "step %d: arrival order", step)
				i++
				return true
			})
		}
		var lost bool
		value, lost = d.close(r, &h.Container, value, func(old Container) { require.Equal(t, before, fields(old.AsHash()), "step %d: draft", step) })
		if lost {
			want, order = before, orderBefore
		}
	}
	if d.steps > 0 {
		d.Clear()
	}
	h := openHash(s, value)
	h.Clear()
	for _, v := range views {
		require.Equal(t, v.want, fields(&v.view), "view of a deleted hash")
		v.view.Release()
	}
	memory.empty(t, s)
}

// TestScanReturnsEachFieldOnce scans while other fields come and go.
func TestScanReturnsEachFieldOnce(t *testing.T) { // types:T8
	r := rand.New(rand.NewPCG(1, 5))
	s, _ := newStore(60, 4)
	h := openHash(s, nil)
	for i := range 600 {
		h.Set(fmt.Append(nil, i), nil)
	}
	seen, cursor := map[string]int{}, uint64(0)
	for {
		cursor = h.Scan(cursor, 5, func(field, _ []byte) { seen[string(field)]++ })
		if cursor == 0 {
			break
		}
		for range 20 {
			if i := 300 + r.IntN(600); !h.Delete(fmt.Append(nil, i)) {
				h.Set(fmt.Append(nil, i), []byte("new"))
			}
		}
	}
	for i := range 300 {
		require.Equal(t, 1, seen[fmt.Sprint(i)], "field %d", i)
	}
}
