package cache

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"

	"duva/resp"
)

const (
	slotBits = 14
	slots    = 1 << slotBits // of Redis Cluster: cluster-spec.md, "Key distribution model"
)

// Slot returns the cluster slot of a key, 0 to 16383. It is the CRC-16/XMODEM of the key modulo 16384. If the key
// contains a non-empty {tag}, only the bytes between the first { and the next } count.
// The setting spread-keys changes the slots of a cluster: see Layout.Slot.
func Slot(key []byte) int { return slotBy(nil, key) }

// slotBy returns the slot of a key under a list.
func slotBy(s *Spread, key []byte) int {
	if list := s.load(); list != nil && !list.names(key) {
		return homeSlot
	}
	if open := bytes.IndexByte(key, '{'); open >= 0 { // this is hashedText, which the compiler does not inline
		if length := bytes.IndexByte(key[open+1:], '}'); length > 0 {
			key = key[open+1 : open+1+length]
		}
	}
	return int(crc16(key)) & (slots - 1)
}

// hashedText returns the hash tag of a key, or the key if it has none.
func hashedText(key []byte) []byte {
	if open := bytes.IndexByte(key, '{'); open >= 0 {
		if length := bytes.IndexByte(key[open+1:], '}'); length > 0 {
			return key[open+1 : open+1+length]
		}
	}
	return key
}

// crcTables[0][b] is the CRC of byte b, and crcTables[k][b] is the CRC of b followed by k zero bytes. With them
// eight bytes take eight independent table lookups instead of a chain.
var crcTables = makeCRCTables()

const crcPolynomial = 0x1021 // x^16+x^12+x^5+1, most significant bit first, initially 0

func makeCRCTables() (t [8][256]uint16) {
	for b := range 256 {
		crc := uint16(b) << 8
		for range 8 {
			if crc&0x8000 != 0 {
				crc = crc<<1 ^ crcPolynomial
			} else {
				crc <<= 1
			}
		}
		t[0][b] = crc
	}
	for k := 1; k < 8; k++ {
		for b := range 256 {
			crc := t[k-1][b]
			t[k][b] = crc<<8 ^ t[0][crc>>8]
		}
	}
	return t
}

func crc16(b []byte) (crc uint16) {
	t := &crcTables
	for len(b) >= 8 {
		crc = t[7][b[0]^byte(crc>>8)] ^ t[6][b[1]^byte(crc)] ^
			t[5][b[2]] ^ t[4][b[3]] ^ t[3][b[4]] ^ t[2][b[5]] ^ t[1][b[6]] ^ t[0][b[7]]
		b = b[8:]
	}
	if len(b) >= 4 {
		crc = t[3][b[0]^byte(crc>>8)] ^ t[2][b[1]^byte(crc)] ^ t[1][b[2]] ^ t[0][b[3]]
		b = b[4:]
	}
	if len(b) >= 2 {
		crc = t[1][b[0]^byte(crc>>8)] ^ t[0][b[1]^byte(crc)]
		b = b[2:]
	}
	for _, c := range b {
		crc = crc<<8 ^ t[0][byte(crc>>8)^c]
	}
	return crc
}

// ErrSlot is Valkey's error for an argument that is no slot.
const ErrSlot = "ERR Invalid or out of range slot"

// ParseSlot parses the number of a slot.
func ParseSlot(arg []byte) (slot int, ok bool) {
	n, ok := ParseInt(arg)
	return int(n), ok && n >= 0 && n < slots
}

// slotCensus counts the keys of each slot in all databases.
type slotCensus struct {
	first, last int // the slots that the reply may have
	most        int // number of slots in the reply
	order       int // by the number of keys: 1 ascending, -1 descending; 0: by slot

	keys    [slots]int64
	visited []int // the slots of the shards that are complete
}

// WalkSlotStats starts CLUSTER SLOT-STATS SLOTSRANGE first last, or CLUSTER SLOT-STATS ORDERBY KEY-COUNT [LIMIT n] [ASC|DESC]. It visits all
// keys of the shards with these slots.
func WalkSlotStats(l *Layout, c *Call) *Walk {
	w := newWalk(l, c)
	n := &slotCensus{last: slots - 1, most: slots}
	switch {
	case Is(c.Args[2], "slotsrange") && len(c.Args) == 5:
		w.err = n.parseRange(c.Args[3], c.Args[4])
	case Is(c.Args[2], "orderby"):
		w.err = n.parseOrder(c.Args[3], c.Args[4:])
	default:
		w.err = "ERR unknown subcommand or wrong number of arguments for '" + string(c.Args[1]) + "'. Try CLUSTER HELP."
	}
	if w.err == "" {
		w.census, w.db, w.shard, w.end = n, 0, l.Shard(n.first), n.last+1
	}
	return w
}

func (n *slotCensus) parseRange(first, last []byte) (fault string) {
	var firstOK, lastOK bool
	n.first, firstOK = ParseSlot(first)
	n.last, lastOK = ParseSlot(last)
	switch {
	case !firstOK || !lastOK:
		return ErrSlot
	case n.first > n.last:
		return fmt.Sprintf("ERR Start slot number %d is greater than end slot number %d", n.first, n.last)
	}
	return ""
}

func (n *slotCensus) parseOrder(metric []byte, options [][]byte) (fault string) {
	if !Is(metric, "key-count") {
		return "ERR Unrecognized sort metric for ORDERBY."
	}
	n.order = -1
	limits, orders := 0, 0
	for ; len(options) > 0; options = options[1:] {
		switch {
		case Is(options[0], "limit") && len(options) > 1:
			options = options[1:]
			most, ok := ParseInt(options[0])
			if !ok || most < 1 || most > slots {
				return "ERR Limit has to lie in between 1 and 16384 (maximum number of slots)."
			}
			n.most, limits = int(most), limits+1
		case Is(options[0], "asc"):
			n.order, orders = 1, orders+1
		case Is(options[0], "desc"):
			n.order, orders = -1, orders+1
		default:
			return ErrSyntax
		}
		if limits > 1 || orders > 1 {
			return "ERR Multiple filters of the same type are disallowed."
		}
	}
	return ""
}

// nextDatabase moves a walk to the next database of its shard that has items. If there is none, it reports that the shard is complete.
func (w *Walk) nextDatabase(s *Space) (complete bool) {
	homes := s.covering(w.shard).homes
	for w.db, w.position = w.db+1, 0; w.db < w.layout.Databases; w.db++ {
		if slices.ContainsFunc(homes, func(home *shard) bool { return home.dict(w.db) != nil }) {
			return false
		}
	}
	n := w.census
	if n == nil { // a survey of the home, which ends with this shard
		return true
	}
	for slot := max(n.first, w.layout.FirstSlot(w.shard)); slot < min(w.end, w.layout.EndSlot(w.shard)); slot++ {
		n.visited = append(n.visited, slot)
	}
	w.db = 0
	return true
}

func (n *slotCensus) append(r *resp.Reply) {
	slices.SortStableFunc(n.visited, func(a, b int) int { return n.order * cmp.Compare(n.keys[a], n.keys[b]) })
	shown := n.visited[:min(len(n.visited), n.most)]
	r.Array(len(shown))
	for _, slot := range shown {
		r.Array(2)
		r.Int(int64(slot))
		r.Map(1)
		r.BulkString("key-count")
		r.Int(n.keys[slot])
	}
}
