package cache

import (
	"encoding/binary"
	"hash/crc64"
	"math"
	"runtime"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/persist/rdb"
	"duva/resp"
)

// sealed returns a payload with a valid checksum and any body.
func sealed(body string) string { return sealedAs(body, rdb.Version) }

func sealedAs(body string, version uint16) string {
	p := binary.LittleEndian.AppendUint16([]byte(body), version)
	sum := ^crc64.Update(math.MaxUint64, crc64.MakeTable(0x95ac9329ac4bc9b5), p)
	return string(binary.LittleEndian.AppendUint64(p, sum))
}

func TestDumpedValuesAreRestored(t *testing.T) { // seed:D4
	tc := newTestClient(t)
	for _, n := range []int{0, 1, 20, 21, 44, 45, 1000, 16<<10 - 20, 16 << 10, resp.OwnedBytes - 1, resp.OwnedBytes, 100_000} {
		for _, unit := range []string{"x", "some text ", "12345678901234567890123456789012345678901"} {
			want := strings.Repeat(unit, n/len(unit)+1)[:n]
			tc.do("SET", "from", want)
			payload := bulk(t, tc.do("DUMP", "from"))
			assert.Equal(t, "+OK\r\n", tc.do("RESTORE", "to", "0", payload, "REPLACE"))
			assert.Equal(t, want, bulk(t, tc.do("GET", "to")))
			assert.Equal(t, bulk(t, tc.do("OBJECT", "ENCODING", "from")), bulk(t, tc.do("OBJECT", "ENCODING", "to")))
		}
	}
	for _, n := range []int64{0, -1, math.MaxInt8, math.MaxInt16, math.MaxInt32, math.MaxInt64, math.MinInt64} {
		tc.do("SET", "from", strconv.FormatInt(n, 10))
		tc.do("RESTORE", "to", "0", bulk(t, tc.do("DUMP", "from")), "REPLACE")
		assert.Equal(t, strconv.FormatInt(n, 10), bulk(t, tc.do("GET", "to")))
		assert.Equal(t, "int", bulk(t, tc.do("OBJECT", "ENCODING", "to")))
	}
}

func bulk(t *testing.T, reply string) string {
	v, _, err := resp.Decode([]byte(reply))
	require.NoError(t, err)
	require.Equal(t, resp.KindBulk, v.Kind, "%.80q", reply)
	return string(v.Text)
}

// The arguments are in the read buffer of the connection, which the next command overwrites.
func TestRestoreCopiesThePayload(t *testing.T) {
	tc := newTestClient(t)
	for _, n := range []int{5, 1000, resp.OwnedBytes - 1, resp.OwnedBytes, 100_000} {
		var enc rdb.Encoder
		want := strings.Repeat("v", n)
		payload := enc.AppendPayload(nil, []byte(want))
		args := [][]byte{[]byte("RESTORE"), []byte("k"), []byte("0"), payload, []byte("REPLACE")}
		tc.run(tc.call(tc.table.Lookup(args[0]), args, new(resp.Reply)))
		clear(payload)
		assert.Equal(t, want, bulk(t, tc.do("GET", "k")))
	}
}

func TestRestoreNamesAnUnsupportedType(t *testing.T) {
	tc := newTestClient(t)
	tc.do("SET", "k", "old")
	assert.Equal(t, "-ERR Bad data format: a module value: not supported\r\n", tc.do("RESTORE", "k", "0", sealed("\x07\x00"), "REPLACE"))
	assert.Equal(t, "-ERR Bad data format\r\n", tc.do("RESTORE", "k", "0", sealed("\x00\x01ab"), "REPLACE"), "bytes after the string")
	assert.Equal(t, "old", bulk(t, tc.do("GET", "k")), "a rejected payload changes nothing")
}

func TestADamagedPayloadAllocatesLittle(t *testing.T) {
	tc := newTestClient(t)
	const copies = maxStringBytes/264 + 1 // each copies the previous byte 264 times
	body := binary.BigEndian.AppendUint32([]byte("\x00\xc3\x80"), 2+3*copies)
	body = binary.BigEndian.AppendUint32(append(body, 0x80), 1+264*copies)
	payload := sealed(string(body) + "\x00a" + strings.Repeat("\xe0\xff\x00", copies))
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	reply := tc.do("RESTORE", "k", "0", payload)
	runtime.ReadMemStats(&after)
	assert.Equal(t, "-ERR Bad data format\r\n", reply)
	assert.Less(t, after.TotalAlloc-before.TotalAlloc, uint64(16<<20), "only the argument of 6 MB is allocated")
}

func TestRestoreLimitsTheDeadline(t *testing.T) {
	tc := newTestClient(t)
	assert.Equal(t, "+OK\r\n", tc.do("RESTORE", "k", "9223372036854775807", sealed("\x00\x01a")))
	assert.Equal(t, ":9223372036854775807\r\n", tc.do("PEXPIRETIME", "k"))
}

func TestRestoreSetsTheAccessData(t *testing.T) {
	tc := newTestClient(t)
	payload := sealed("\x00\x01a")
	tc.do("RESTORE", "k", "0", payload, "IDLETIME", "9223372036854775807")
	assert.Equal(t, ":16249328\r\n", tc.do("OBJECT", "IDLETIME", "k"), "the longest idle time that fits the 24 clock bits")

	tc.all.SetEviction(Eviction{Order: LeastFrequent, Samples: 5, LogFactor: 10, DecayMinutes: 1})
	tc.do("RESTORE", "k", "0", payload, "FREQ", "200", "REPLACE")
	assert.Equal(t, ":200\r\n", tc.do("OBJECT", "FREQ", "k"))
	tc.do("RESTORE", "k", "0", payload, "IDLETIME", "5", "REPLACE")
	assert.Equal(t, ":5\r\n", tc.do("OBJECT", "FREQ", "k"), "the counter of a new item")
}

// streamPayload returns the payload of a stream without groups. Each node is a list of milliseconds: those of its own id, and those of
// its entries. They are negative for an entry that is deleted.
func streamPayload(last uint64, nodes ...[]int64) string {
	var enc rdb.Encoder
	p := enc.AppendContainerPayload(nil, rdb.TypeStream, len(nodes)+2)
	p = enc.AppendElement(p, &rdb.Element{Text: []byte{rdb.StreamStart}, Value: rdb.AppendNumbers(nil, uint64(len(nodes)))})
	length := uint64(0)
	for _, node := range nodes {
		items := []int64{0, 0, 1, 7, 0} // the only name is 7
		for _, ms := range node[1:] {
			deleted := int64(0)
			if ms < 0 {
				ms, deleted = -ms, rdb.StreamEntryDeleted
			}
			items[deleted]++
			items = append(items, rdb.StreamEntrySame|deleted, ms-node[0], 0, 8, 4)
		}
		length += uint64(items[0])
		list := binary.LittleEndian.AppendUint16(make([]byte, 4), uint16(len(items)))
		for _, n := range items {
			list = rdb.AppendListpackInt(list, n)
		}
		list = append(list, 0xff)
		binary.LittleEndian.PutUint32(list, uint32(len(list)))
		id := binary.BigEndian.AppendUint64([]byte{rdb.StreamNode}, uint64(node[0]))
		p = enc.AppendElement(p, &rdb.Element{Text: binary.BigEndian.AppendUint64(id, 0), Value: list})
	}
	return string(enc.AppendElement(p, &rdb.Element{Text: []byte{rdb.StreamHead}, Value: rdb.AppendNumbers(nil, length, last, 0, 0, 0, 0, 0, length, 0)}))
}

// Commands rely on the order of the ids. Without it they would damage the stream, and no dump with the stream could be loaded.
func TestRestoreChecksTheIDsOfAStream(t *testing.T) {
	const ok, bad = "+OK\r\n", "-" + errBadFormat + "\r\n"
	for _, tt := range []struct{ name, payload, want string }{
		{"ascending", streamPayload(9, []int64{5, 5, 6}, []int64{7, -7, 9}), ok},
		{"XSETID went below deleted entries", streamPayload(7, []int64{5, 5, -20, 6, -21}, []int64{7, 7, -22}), ok},
		{"XSETID went below a trimmed node", streamPayload(1, []int64{5, -5, -6}), ok},
		{"the last id is before a node", streamPayload(4, []int64{5, 5}), bad},
		{"the last id is before an entry", streamPayload(5, []int64{5, 5, 6}), bad},
		{"an entry is there twice", streamPayload(9, []int64{5, 5, 5}), bad},
		{"a deleted entry is too small", streamPayload(9, []int64{5, 7, -6}), bad},
		{"an entry is before its node", streamPayload(9, []int64{5, 4}), bad},
		{"an entry belongs to the next node", streamPayload(9, []int64{5, 5, 8}, []int64{7, 9}), bad},
		{"an empty node follows an entry", streamPayload(9, []int64{5, 5}, []int64{7, -7}), bad},
	} {
		assert.Equal(t, tt.want, newTestClient(t).do("RESTORE", "k", "0", tt.payload), tt.name)
	}
}

func TestRestoreRefusesALongZeroAfterTheNamesOfAStream(t *testing.T) {
	p := streamPayload(5, []int64{5, 5})
	body := strings.NewReplacer("\x1b\x1b", "\x1c\x1c", "\x07\x01\x00\x01", "\x07\x01\xc0\x00\x02").Replace(p[:len(p)-10]) // the sizes, and the zero
	require.Len(t, body, len(p)-9)
	assert.Equal(t, "-"+errBadFormat+"\r\n", newTestClient(t).do("RESTORE", "k", "0", sealed(body)))
}

func TestRestoreRefusesASortedSetWithAMemberTwice(t *testing.T) {
	var enc rdb.Encoder
	early := enc.AppendContainerPayload(nil, rdb.TypeSortedSet, 700)
	for i := range 700 {
		early = enc.AppendElement(early, &rdb.Element{Text: []byte(strconv.Itoa(max(1, i)))})
	}
	assert.Equal(t, "-"+errBadFormat+"\r\n", newTestClient(t).do("RESTORE", "k", "0", string(early)), "while the set is small")

	for _, n := range []int{2, 700, 5000} {
		for _, last := range []float64{-1, 1e6} { // the score of the second one
			for _, long := range []int{-1, n - 50} { // after a long member, the others join an existing index
				p := enc.AppendContainerPayload(nil, rdb.TypeSortedSet, n)
				for i := range n - 1 {
					e := rdb.Element{Text: []byte(strconv.Itoa(i)), Score: float64(i)}
					if i == long {
						e.Text = append(e.Text, strings.Repeat("x", 30_000)...)
					}
					p = enc.AppendElement(p, &e)
				}
				p = enc.AppendElement(p, &rdb.Element{Text: []byte("0"), Score: last})
				assert.Equal(t, "-"+errBadFormat+"\r\n", newTestClient(t).do("RESTORE", "k", "0", string(p)), "%d %v %d", n, last, long)
			}
		}
	}
}
