package stream

import (
	"hash/crc32"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cache/types"
	"duva/persist/rdb"
)

// countingMemory counts the reads of blocks.
type countingMemory struct {
	memory
	reads int
}

func (m *countingMemory) At(block uint32) []byte {
	m.reads++
	return m.memory.At(block)
}

// wholeNode has the fields of an entry that needs a node of its own.
var wholeNode = [][]byte{[]byte("data"), make([]byte, 2200)}

func TestCountingRadixNodesReadsLittleMoreOfALongStream(t *testing.T) {
	m := &countingMemory{blocks: [][]byte{nil}}
	v := types.NewStore(m, crc32.ChecksumIEEE, crc32.ChecksumIEEE).Open(nil)
	s, _ := Open(&v, nil)
	s.Create()
	readsWith := func(nodes int) int {
		for s.Nodes < nodes {
			s.Add(ID{Ms: s.Last.Ms + 7}, wholeNode)
		}
		m.reads = 0
		s.Add(ID{Ms: s.Last.Ms << 8}, wholeNode) // all other ids are below its branch
		s.Trim(Trim{Length: s.Length - 1})
		count, reads := s.ExactRadixNodes(), m.reads
		assert.Equal(t, s.RadixNodes(), count)
		return reads
	}
	short := readsWith(128)
	assert.Less(t, readsWith(3000), 3*short)
}

// idsWithSharedPrefixes returns ascending ids that part at all depths.
func idsWithSharedPrefixes(r *rand.Rand) (ids []ID) {
	var id [idBytes]byte
	for range 12 * radixBatch {
		id[r.IntN(idBytes)] = []byte{0, 1, 2, 255}[r.IntN(4)]
		ids = append(ids, readID(id[:]))
	}
	slices.SortFunc(ids, compareIDs)
	return slices.DeleteFunc(slices.Compact(ids), func(id ID) bool { return id == ID{} })
}

func TestTheCountOfRadixNodesIsThatOfAWalk(t *testing.T) {
	for seed := range simtest.Rounds[uint64](60) {
		r := rand.New(rand.NewPCG(seed, 0))
		v := newStore().Open(nil)
		s, _ := Open(&v, nil)
		s.Create()
		ids := idsWithSharedPrefixes(r)
		for i, id := range ids {
			s.Add(id, wholeNode)
			switch chance := r.IntN(300); {
			case chance == 0:
				s.Trim(Trim{Length: r.Int64N(s.Length)})
			case chance < 20:
				s.TrimWith(Trim{Length: s.Length - 1}, DeleteReferences)
			case chance < 100:
				s.Delete(ids[r.IntN(i+1)])
			}
			s.Save()
			s, _ = Open(&v, nil)
			require.Equal(t, s.RadixNodes(), s.ExactRadixNodes(), "seed %d", seed)
		}
		copied := newStore().Open(nil)
		s.Each(0, s.Size(), func(e *rdb.Element) bool { return Load(&copied, nil, e) })
		loaded, _ := Open(&copied, nil)
		require.Equal(t, s.RadixNodes(), loaded.ExactRadixNodes(), "seed %d", seed)
	}
}
