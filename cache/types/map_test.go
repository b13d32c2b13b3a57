package types

import (
	"bytes"
	"cmp"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

type mapped struct {
	k           uint64
	name, value string
}

// A map has the same content as a slice after each of many random changes, and its views keep theirs.
func TestMapAgreesWithASlice(t *testing.T) { // types:T3
	histories(t, 8, func(t *testing.T, r *rand.Rand, steps int) {
		leaf, children := 100+r.IntN(300), 3+r.IntN(5)
		s, _ := newStore(leaf, children)
		m := openMap(s, nil)
		var want []mapped
		place := func(k uint64, name string) (int, bool) {
			return slices.BinarySearchFunc(want, mapped{k: k, name: name}, func(a, b mapped) int {
				return cmp.Or(cmp.Compare(a.k, b.k), cmp.Compare(a.name, b.name))
			})
		}
		text := func(most int) string { return string(bytes.Repeat([]byte{byte('a' + r.IntN(26))}, r.IntN(most))) }
		check := func(m *Map, want []mapped) {
			require.Equal(t, len(want), m.Len())
			got := make([]mapped, 0, len(want))
			m.Each(0, m.Len(), false, func(k uint64, name, value []byte) bool {
				got = append(got, mapped{k, string(name), string(value)})
				return true
			})
			if !slices.Equal(want, got) {
				require.Equal(t, want, got)
			}
		}
		for range steps {
			k, name := r.Uint64N(60), text(3)
			if len(name) != 1 {
				m.Expect([]uint64{k, k + 1})
			}
			i, there := place(k, name)
			rank, ok := m.Rank(k, []byte(name))
			require.Equal(t, i, rank)
			require.Equal(t, there, ok)
			switch r.IntN(12) {
			case 0, 1, 2:
				v := text([]int{20, 20, 400}[r.IntN(3)])
				require.Equal(t, !there, m.Set(k, []byte(name), []byte(v)))
				if there {
					want[i].value = v
				} else {
					want = slices.Insert(want, i, mapped{k, name, v})
				}
			case 3:
				if len(want) > 0 {
					i, n := r.IntN(len(want)), 1+r.IntN(90)
					value := m.Extend(i, func(k uint64, name, value []byte) int {
						require.Equal(t, want[i], mapped{k, string(name), string(value)})
						return n
					})
					copy(value[len(value)-n:], bytes.Repeat([]byte{'+'}, n))
					want[i].value += string(bytes.Repeat([]byte{'+'}, n))
					require.Equal(t, want[i].value, string(value))
					if r.IntN(3) == 0 {
						m.Fit(i)
					}
				}
			case 4:
				if m.Delete(k, []byte(name)); there {
					want = slices.Delete(want, i, i+1)
				}
			case 5:
				if len(want) > 0 {
					i := r.IntN(len(want))
					n := r.IntN(min(len(want)-i, 6))
					before, _ := m.State()
					m.Remove(i, n)
					after, _ := m.State()
					require.NotEqual(t, before, after)
					want = slices.Delete(want, i, i+n)
				}
			case 7:
				if len(want) > 500 {
					continue
				}
				k += 100 * r.Uint64N(50) // there is often room for many keys
				i, there := place(k, name)
				var run []mapped
				for j := range 1 + r.Uint64N(100) {
					run = append(run, mapped{k + j, name, "run"})
				}
				end, ended := place(run[len(run)-1].k, name)
				fits := i == end && !there && !ended
				require.Equal(t, fits, m.AddRun(len(run), func(j int) (uint64, []byte) { return run[j].k, []byte(name) }, []byte("run")))
				if fits {
					want = slices.Insert(want, i, run...)
				}
			case 8:
				if len(want) > 0 {
					if !there {
						i = max(0, i-1)
					}
					n, back := 1+r.IntN(30), r.IntN(2) == 0
					part := slices.Clone(want[i:min(len(want), i+n)])
					if back {
						part = slices.Clone(want[max(0, i+1-n) : i+1])
						slices.Reverse(part)
					}
					var got []mapped
					m.EachFrom(k, []byte(name), back, func(k uint64, name, value []byte) bool {
						got = append(got, mapped{k, string(name), string(value)})
						return len(got) < n
					})
					require.Equal(t, part, got)
				}
			case 9, 10, 11:
				var spot Spot
				require.Equal(t, there, m.Locate(&spot, k, []byte(name)))
				if there {
					old, with := want[i].value, text(12)
					at := r.IntN(len(old) + 1)
					if end := min(at+r.IntN(12), len(old)); spot.Allows(len(with) - (end - at)) {
						spot.Replace(at, end, []byte(with))
						want[i].value = old[:at] + with + old[end:]
					}
					require.Equal(t, want[i].value, string(spot.Value()))
				}
			case 6:
				view, old := Map{m.Pin()}, slices.Clone(want)
				if value, ok := m.Edit(k, []byte(name)); ok && len(value) > 0 {
					value[0] = '-'
					want[i].value = "-" + want[i].value[1:]
				}
				m.Delete(5, nil)
				if i, ok := place(5, ""); ok {
					want = slices.Delete(want, i, i+1)
				}
				check(view.AsMap(), old)
				view.Release()
			}
			check(&m, want)
			m = openMap(s, bytes.Clone(m.Value()))
			s.Free(1 + r.IntN(5))
		}
	})
}
