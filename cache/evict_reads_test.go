package cache

import (
	"bytes"
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"
)

// newReplica returns a client of a keyspace with one owner. Its keys "hot" and "cold" have been idle for ten seconds.
func newReplica(t testing.TB, order Order) *testClient {
	k := NewKeyspace(Layout{Shards: 1, Owners: 1, Databases: 2})
	tc := &testClient{t: t, keys: k, all: k.All(), table: testTable(), now: testNow}
	tc.all.SetEviction(Eviction{Order: order})
	tc.all.stores[0].age(tc.now)
	tc.do("MSET", "hot", "v", "cold", "v")
	tc.all.TakeReads(tc.now, make([]byte, 0, 64))
	tc.now += 10_000
	return tc
}

func TestEachListHasAHotKeyOnce(t *testing.T) {
	reader, other := newReplica(t, LeastRecent), newReplica(t, LeastRecent)
	for range 3 {
		for range 100 {
			reader.now++
			reader.do("GET", "hot")
		}
		list := reader.all.TakeReads(reader.now, make([]byte, 0, 64))
		assert.Equal(t, 1, bytes.Count(list, []byte("hot")))
		other.all.ReceiveReads(other.now, list)
	}
	assert.Equal(t, ":0\r\n", other.do("OBJECT", "IDLETIME", "hot"))
	assert.Equal(t, ":10\r\n", other.do("OBJECT", "IDLETIME", "cold"))
}

func TestACounterCatchesUpAfterAFullList(t *testing.T) {
	reader, other := newReplica(t, LeastFrequent), newReplica(t, LeastFrequent)
	for range 100 {
		reader.do("GET", "hot")
	}
	early := reader.all.TakeReads(reader.now, make([]byte, 0, 64))
	assert.LessOrEqual(t, len(early), 64)
	reader.do("GET", "hot")
	other.all.ReceiveReads(other.now, reader.all.TakeReads(reader.now, nil))
	other.all.ReceiveReads(other.now, early)
	assert.Equal(t, ":106\r\n", other.do("OBJECT", "FREQ", "hot"))
}

func TestEachReadOfALongListIsHeard(t *testing.T) {
	reader, other := newReplica(t, LeastRecent), newReplica(t, LeastRecent)
	const keys = 2*stageKeys + 1
	for i := range keys {
		reader.do("SET", strconv.Itoa(i), "v")
		other.do("SET", strconv.Itoa(i), "v")
	}
	reader.all.TakeReads(reader.now, make([]byte, 0, 1024))
	reader.now, other.now = reader.now+5000, other.now+5000
	for i := range keys {
		reader.do("GET", strconv.Itoa(i))
	}
	other.all.ReceiveReads(other.now, reader.all.TakeReads(reader.now, nil))
	for i := range keys {
		assert.Equal(t, ":0\r\n", other.do("OBJECT", "IDLETIME", strconv.Itoa(i)), i)
	}
}

func FuzzHearReads(f *testing.F) {
	list := []byte("\x00\x03\x00hot\x01\x03\x00hot\x02\x00\x00")
	for end := range len(list) + 1 {
		f.Add(list[:end])
	}
	f.Fuzz(func(t *testing.T, list []byte) {
		tc := newReplica(t, LeastRecent)
		tc.all.ReceiveReads(tc.now, list)
		if !bytes.Contains(list, []byte("hot")) {
			assert.Equal(t, ":10\r\n", tc.do("OBJECT", "IDLETIME", "hot"))
		}
	})
}
