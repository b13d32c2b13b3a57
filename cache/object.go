package cache

import (
	"fmt"
	"math"

	"duva/persist/rdb"
)

// OBJECT and DEBUG OBJECT: how a value is stored and used.

// sharedIntegers is the limit below which OBJECT REFCOUNT returns the largest int on level 3, as Redis 7.0 does for its shared integers.
const sharedIntegers = 10000

// findObject is peek for OBJECT: if the key does not exist, it appends nil to the reply.
func findObject(s *Space, c *Call) (item, bool) {
	c.Marks |= Unheard // as in Redis, only commands that read the value notice a missing key
	it, found := s.peek(c, &c.Keys[0])
	if !found {
		c.Reply.Null()
	}
	return it, found
}

func runObjectEncoding(s *Space, c *Call) {
	if it, found := findObject(s, c); found {
		c.Reply.BulkString(it.shownEncoding(c))
	}
}

func runObjectRefCount(s *Space, c *Call) {
	if it, found := findObject(s, c); found {
		c.Reply.Int(it.references(c))
	}
}

// references returns the reply of OBJECT REFCOUNT.
func (it item) references(c *Call) int64 {
	if n, ok := it.integer(); ok && 0 <= n && n < sharedIntegers && c.Below(4) {
		return math.MaxInt32
	}
	return 1
}

func runObjectIdleTime(s *Space, c *Call) {
	it, found := findObject(s, c)
	switch {
	case !found:
	case it.d.st.lfu:
		c.Reply.Error(errLFU)
	case it.d.st.lhd != nil:
		c.Reply.Error(errLHD)
	default:
		c.Reply.Int(it.idle(c.Now))
	}
}

// runObjectFreq replies with the access counter if the eviction policy is LFU, else with an error.
func runObjectFreq(s *Space, c *Call) {
	it, found := findObject(s, c)
	switch {
	case !found:
	case !it.d.st.lfu:
		c.Reply.Error(errNoLFU)
	default:
		c.Reply.Int(int64(it.d.st.frequency(it.s, c.Now)))
	}
}

func runObjectHelp(s *Space, c *Call) {
	AppendHelp(c.Reply, "OBJECT",
		"ENCODING <key>",
		"    Return the kind of internal representation used in order to store the value",
		"    associated with a <key>.",
		"FREQ <key>",
		"    Return the access frequency index of the <key>. The returned integer is",
		"    proportional to the logarithm of the recent access frequency of the key.",
		"IDLETIME <key>",
		"    Return the idle time of the <key>, that is the approximated number of",
		"    seconds elapsed since the last access to the key.",
		"REFCOUNT <key>",
		"    Return the number of references of the value associated with the specified",
		"    <key>.")
}

// Describe replies to DEBUG OBJECT in Redis's format. "Value at" is the position in the slabs of the shard actor,
// not an address.
func (s *Space) Describe(c *Call) {
	it, found := s.peek(c, &c.Keys[0])
	if !found {
		c.Reply.Error(errNoKey)
		return
	}
	idle := int64(0)
	if !it.d.st.lfu && it.d.st.lhd == nil {
		idle = it.idle(c.Now)
	}
	c.Reply.Simple(fmt.Sprintf("Value at:0x%x refcount:%d encoding:%s serializedlength:%d lru:%d lru_seconds_idle:%d",
		uint64(it.s.ref), it.references(c), it.shownEncoding(c), it.serialized(), (c.Now/1000-idle)&(1<<24-1), idle))
}

// serialized returns the length of the value in a dump without compression: for a string see rdbSaveStringObject of
// redis rdb.c.
func (it item) serialized() int {
	if it.kind() != KindString {
		const frame = 11                                 // type, version and checksum
		return len(it.payload(new(rdb.Encoder))) - frame // differs from the length in Redis, which writes packed nodes
	}
	if n, ok := it.integer(); ok {
		for _, bytes := range []int{1, 2, 4} {
			if bits := 64 - 8*bytes; n<<bits>>bits == n {
				return 1 + bytes
			}
		}
	}
	switch n := it.length(); {
	case n < 1<<6:
		return 1 + n
	case n < 1<<14:
		return 2 + n
	default:
		return 5 + n
	}
}
