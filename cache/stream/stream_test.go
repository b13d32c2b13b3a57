package stream

import (
	"bytes"
	"cmp"
	"fmt"
	"hash/crc32"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cache/types"
	"duva/persist/rdb"
)

// memory has each block in a slice of its own, which is overwritten when the block moves.
type memory struct{ blocks [][]byte }

func (m *memory) Alloc(n int) uint32 {
	m.blocks = append(m.blocks, make([]byte, n))
	return uint32(len(m.blocks) - 1)
}
func (m *memory) At(block uint32) []byte { return m.blocks[block] }
func (m *memory) Free(block uint32)      { m.Resize(block, 0) }
func (m *memory) Swap(a, b uint32)       { m.blocks[a], m.blocks[b] = m.blocks[b], m.blocks[a] }
func (m *memory) Resize(block uint32, n int) {
	b := make([]byte, n)
	copy(b, m.blocks[block])
	clear(m.blocks[block])
	m.blocks[block] = b
}

func newStore() *types.Store {
	return types.NewStore(&memory{blocks: [][]byte{nil}}, crc32.ChecksumIEEE, crc32.ChecksumIEEE)
}

func compareIDs(a, b ID) int { return cmp.Or(cmp.Compare(a.Ms, b.Ms), cmp.Compare(a.Seq, b.Seq)) }

// model is a stream made of slices and maps.
type model struct {
	ids    []ID
	fields map[ID]string
	groups map[string]map[ID]modelPending
}

type modelPending struct {
	consumer string
	count    int64
}

func (m *model) find(id ID) (int, bool) { return slices.BinarySearchFunc(m.ids, id, compareIDs) }

func read(e *Entry) (text string) {
	for e.Fields > 0 {
		name, value := e.Next()
		text += string(name.Bytes(nil)) + "=" + string(value.Bytes(nil)) + " "
	}
	return text
}

func (m *model) check(t *testing.T, s *Stream) {
	ids := []ID{}
	s.Range(ID{}, MaxID, false, func(e *Entry) bool {
		ids = append(ids, e.ID)
		return assert.Equal(t, m.fields[e.ID], read(e))
	})
	require.Equal(t, m.ids, ids)
	require.EqualValues(t, len(ids), s.Length)
	require.Equal(t, s.RadixNodes(), s.ExactRadixNodes())
	if len(ids) > 0 {
		require.Equal(t, []ID{ids[0], ids[len(ids)-1]}, []ID{s.First, s.LastEntry()})
	}
	var names []string
	s.EachGroup(func(name []byte, g Group) {
		names = append(names, string(name))
		want, got := m.groups[string(name)], map[ID]modelPending{}
		s.EachPending(g, Consumer{}, ID{}, func(p Pending) bool {
			got[p.ID] = modelPending{string(s.Name(g, p)), p.Count}
			return true
		})
		require.Equal(t, want, got)
		all := 0
		s.EachConsumer(g, func(name []byte, c Consumer) {
			n := s.PendingOf(g, c)
			s.EachPending(g, c, ID{}, func(p Pending) bool {
				n--
				all++
				return assert.Equal(t, string(name), want[p.ID].consumer)
			})
			require.Zero(t, n)
		})
		require.Equal(t, len(want), all)
		require.Equal(t, len(want), s.PendingOf(g, Consumer{}))
	})
	require.Equal(t, slices.Sorted(maps.Keys(m.groups)), names)
}

// checkPart reads n entries from one on, or backwards from it.
func (m *model) checkPart(t *testing.T, s *Stream, from, n int, back bool) {
	low, high, want := m.ids[from], MaxID, slices.Clone(m.ids[from:min(len(m.ids), from+n)])
	if back {
		low, high, want = ID{}, m.ids[from], slices.Clone(m.ids[max(0, from+1-n):from+1])
		slices.Reverse(want)
	}
	var got []ID
	s.Range(low, high, back, func(e *Entry) bool {
		got = append(got, e.ID)
		return assert.Equal(t, m.fields[e.ID], read(e)) && len(got) < n
	})
	require.Equal(t, want, got)
}

// A stream agrees with slices and maps after many random changes, and so does its copy made from the elements of a dump. Some
// histories have numbers of groups and consumers, and parts of ids, that are too large for the first part of a key.
func TestStreamAgreesWithAModel(t *testing.T) { // types:T3
	for seed := range simtest.Rounds(uint64(12)) {
		r := rand.New(rand.NewPCG(seed, 0))
		s := newStore()
		v, memory := s.Open(nil), NewMemory()
		st, _ := Open(&v, &memory)
		st.Create()
		m := model{ids: []ID{}, fields: map[ID]string{}, groups: map[string]map[ID]modelPending{}}
		last := ID{[]uint64{1, 1 << 41, 1 << 43, 1 << 62}[seed%4], []uint64{0, 1 << 60}[seed/4%2]}
		for n := range 2500 {
			switch r.IntN(14) {
			default:
				if last.Seq += r.Uint64N(3) + 1; r.IntN(20) == 0 {
					last = ID{last.Ms + r.Uint64N(1000) + 1, r.Uint64N(70)}
				}
				fields := [][]byte{[]byte("name"), []byte(strconv.Itoa(r.IntN(1e6)))}
				if r.IntN(5) == 0 {
					fields = append(fields, fmt.Append(nil, r.IntN(3)), bytes.Repeat([]byte("v"), r.IntN([]int{50, 50, 6000}[r.IntN(3)])))
				}
				st.Add(last, fields)
				m.ids = append(m.ids, last)
				for i := 0; i < len(fields); i += 2 {
					m.fields[last] += string(fields[i]) + "=" + string(fields[i+1]) + " "
				}
			case 0, 1:
				if len(m.ids) > 0 {
					id := m.ids[r.IntN(len(m.ids))]
					if r.IntN(3) == 0 {
						id.Seq++
					}
					i, ok := m.find(id)
					require.Equal(t, ok, st.Delete(id))
					if ok {
						m.ids = slices.Delete(m.ids, i, i+1)
					}
				}
			case 2:
				if len(m.ids) > 0 {
					at := r.IntN(len(m.ids))
					how := Trim{Length: int64(len(m.ids) - at)}
					if r.IntN(2) == 0 {
						how = Trim{ByID: true, ID: m.ids[at]}
					}
					if at > 300 {
						continue
					}
					require.EqualValues(t, at, st.Trim(how))
					m.ids = m.ids[at:]
				}
			case 3:
				name := strconv.Itoa(r.IntN(3))
				if g, ok := st.Group([]byte(name)); !ok {
					st.AddGroup([]byte(name), ID{}, 0)
					m.groups[name] = map[ID]modelPending{}
				} else if r.IntN(4) == 0 {
					st.DeleteGroup(g, []byte(name))
					delete(m.groups, name)
				}
			case 4, 5, 6, 7:
				name, consumer := strconv.Itoa(r.IntN(3)), strconv.Itoa(r.IntN(3))
				g, ok := st.Group([]byte(name))
				if !ok || len(m.ids) == 0 {
					continue
				}
				c, ok := st.Consumer(g, []byte(consumer))
				if !ok {
					c = st.AddConsumer(g, []byte(consumer), 5)
				}
				switch r.IntN(8) {
				case 0:
					st.DeleteConsumer(g, c, []byte(consumer))
					maps.DeleteFunc(m.groups[name], func(_ ID, p modelPending) bool { return p.consumer == consumer })
				case 1, 2:
					for id := range m.groups[name] {
						require.True(t, st.Acknowledge(g, id))
						delete(m.groups[name], id)
						break
					}
				default:
					from, count := r.IntN(len(m.ids)), int64(n)
					ids := m.ids[from:min(len(m.ids), from+1+r.IntN(200))]
					if r.IntN(2) == 0 {
						st.DeliverNew(g, c, ids, 7)
						count = 1
					} else {
						var entries []Pending
						for _, id := range ids {
							p, _ := st.Pending(g, id)
							p.ID, p.Time, p.Count = id, 7, count
							entries = append(entries, p)
						}
						st.Deliver(g, c, entries...)
					}
					for _, id := range ids {
						m.groups[name][id] = modelPending{consumer, count}
					}
				}
			}
			if len(m.ids) > 0 {
				m.checkPart(t, &st, r.IntN(len(m.ids)), 1+r.IntN(3), r.IntN(3) == 0)
			}
			if n%50 == 0 {
				m.check(t, &st)
				st.Save()
				v = s.Open(bytes.Clone(v.Value()))
				st, _ = Open(&v, &memory)
			}
			s.Free(3)
		}
		m.check(t, &st)
		st.Save()
		copied := newStore().Open(nil)
		st.Each(0, st.Size(), func(e *rdb.Element) bool { return assert.True(t, Load(&copied, &memory, e)) })
		again, ok := Open(&copied, &memory)
		require.True(t, ok)
		m.check(t, &again)
		require.Equal(t, st.Size(), again.Size())
	}
}

// The order of keys is that of their parts, whatever is too large for the number.
func TestKeysAreInOrder(t *testing.T) {
	ids := []ID{{}, {0, 1}, {0, 15}, {0, 63}, {0, 1 << 63}, {1, 0}, {1700000000000, 14}, {1700000000000, 15}, {1700000000000, 16}, {1700000000000, 254}, {1700000000000, 255}, {1700000000000, 256}, {1 << 42, 0}, {1 << 57, 3}, MaxID}
	numbers := []uint32{0, 1, 14, 15, 16, 62, 63, 64, 254, 255, 256, 1022, 1023, 1024, 1 << 14, 1<<24 - 1, 1 << 24, 1 << 31}
	var keys []key
	for _, id := range ids {
		keys = append(keys, nodeKey(id))
		assert.Equal(t, id, idOf(keys[len(keys)-1].k, keys[len(keys)-1].name(), idBits, seqBits))
	}
	keys = append(keys, headKey)
	for _, group := range numbers {
		for _, consumer := range numbers {
			for _, id := range ids {
				k := ownedKey(group, consumer, id)
				keys = append(keys, k)
				g, c, i := owner(k.k, k.name())
				require.Equal(t, []any{group, consumer, id}, []any{g, c, i})
			}
		}
	}
	for _, group := range numbers {
		for _, name := range []string{"", "\x00", "a", "a\x00", "ab", "abcdef", "abcdefg", "abcdefh", "b"} {
			keys = append(keys, nameKey(group, []byte(name)))
		}
	}
	for i := 1; i < len(keys); i++ {
		a, b := &keys[i-1], &keys[i]
		require.Negative(t, cmp.Or(cmp.Compare(a.k, b.k), bytes.Compare(a.name(), b.name())), "%x %x and %x %x", a.k, a.name(), b.k, b.name())
	}
}

func TestAKeyIsFoundWithoutAllocations(t *testing.T) {
	s, memory := newStore(), new(Memory)
	v := s.Open(nil)
	st, _ := Open(&v, memory)
	st.Create()
	g := st.AddGroup([]byte("group"), ID{}, 0)
	c := st.AddConsumer(g, []byte("consumer"), 0)
	group, consumer := []byte("group"), []byte("consumer")
	id, fields := ID{1700000000000, 0}, [][]byte{[]byte("name"), []byte("value")}
	st.Add(id, fields)
	assert.Zero(t, testing.AllocsPerRun(100, func() {
		st.DeliverNew(g, c, []ID{id}, 0)
		g, _ := st.Group(group)
		st.Consumer(g, consumer)
		st.Find(id)
		st.Acknowledge(g, id)
	}))
}

// After XSETID, entries may follow a deleted one that has a greater id. Range finds them nevertheless.
func TestADeletedEntryDoesNotEndARange(t *testing.T) {
	v := newStore().Open(nil)
	st, _ := Open(&v, nil)
	st.Create()
	for _, ms := range []uint64{1, 9, 5} {
		st.Add(ID{ms, 0}, [][]byte{[]byte("name"), []byte("value")})
		st.Delete(ID{9, 0})
	}
	var ids []uint64
	st.Range(ID{}, ID{6, 0}, false, func(e *Entry) bool {
		ids = append(ids, e.ID.Ms)
		return true
	})
	assert.Equal(t, []uint64{1, 5}, ids)
}

// A node of a dump may have more entries than those that Add makes. Here both numbers of entries get another length, and the node keeps its own.
func TestLongNodesCountTheirEntries(t *testing.T) {
	v := newStore().Open(nil)
	st, _ := Open(&v, nil)
	st.Create()
	fields := [][]byte{[]byte("name"), []byte("value")}
	st.Add(ID{1, 0}, fields)
	node := st.nodeAt(1)
	b := bytes.Clone(node.b[:node.end()])
	for seq := range uint64(254) {
		b = appendEntry(b, node.id, ID{1, seq + 1}, fields, true)
	}
	b = setCounts(append(b, listEnd), 128, 127)
	setListHead(b, 1<<16-1)
	k := nodeKey(node.id)
	st.m.Set(k.k, k.name(), b)
	require.True(t, st.Delete(ID{1, 200}))
	node = st.nodeAt(1)
	assert.EqualValues(t, []int64{127, 128}, []int64{node.live, node.deleted})
	_, found := st.Find(ID{1, 200})
	assert.False(t, found)
}
