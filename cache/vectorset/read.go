package vectorset

import (
	"math"
	"math/bits"
	"math/rand/v2"

	"duva/cache/module"
	"duva/resp"
)

// openKey returns the set in the command's key. It appends an error to the reply if the key holds another type.
func openKey(c *module.MapCall) (v module.MapValue, s set, ok bool) {
	if v, ok = c.Open(0, Type); ok {
		s = open(v.Map())
	}
	return v, s, ok
}

// Cardinality implements VCARD.
func Cardinality(c *module.MapCall) {
	if _, s, ok := openKey(c); ok {
		c.Reply.Int(int64(s.count))
	}
}

// Dimensions implements VDIM.
func Dimensions(c *module.MapCall) {
	switch _, s, ok := openKey(c); {
	case !ok:
	case s.count == 0:
		c.Reply.Error("ERR key does not exist")
	default:
		c.Reply.Int(int64(s.dim))
	}
}

// IsMember implements VISMEMBER.
func IsMember(c *module.MapCall) {
	if _, s, ok := openKey(c); ok {
		_, found := s.find(c.Args[2])
		c.Reply.Bool(found)
	}
}

// GetAttributes implements VGETATTR.
func GetAttributes(c *module.MapCall) {
	_, s, ok := openKey(c)
	if !ok {
		return
	}
	var attributes []byte
	if slot, found := s.find(c.Args[2]); found {
		_, attributes = s.element(slot)
	}
	replyAttributes(c.Reply, attributes)
}

func replyAttributes(r *resp.Reply, attributes []byte) {
	if len(attributes) == 0 {
		r.Null()
	} else {
		r.Bulk(attributes)
	}
}

// Embedding implements VEMB.
func Embedding(c *module.MapCall) {
	for _, option := range c.Args[3:] {
		if !module.Is(option, "raw") {
			c.Reply.Error("ERR invalid option")
			return
		}
	}
	_, s, ok := openKey(c)
	if !ok {
		return
	}
	switch slot, found := s.find(c.Args[2]); {
	case !found:
		c.Reply.Null()
	case len(c.Args) > 3:
		replyRaw(c.Reply, s.quantization, s.record(slot))
	default:
		components := floats(reserve(c.Scratch(), 4*s.dim))
		s.decode(components, s.record(slot))
		c.Reply.Array(s.dim)
		for _, x := range components {
			c.Reply.Double(float64(x))
		}
		c.Pause(2 * s.dim)
	}
}

func replyRaw(r *resp.Reply, q quantization, stored record) {
	if q == eightBits {
		r.Array(4)
	} else {
		r.Array(3)
	}
	r.Simple(quantizationNames[q])
	r.Bulk(stored.components())
	if r.Double(float64(stored.norm())); q == eightBits {
		r.Double(float64(stored.largest()))
	}
}

// Info implements VINFO. There is no graph, so max-level is the height that Redis's would typically have: each of its
// levels holds a quarter of the elements below it.
func Info(c *module.MapCall) {
	_, s, ok := openKey(c)
	if !ok {
		return
	}
	if s.count == 0 {
		c.Reply.NullArray()
		return
	}
	fields := [...]struct {
		name  string
		value int
	}{
		{"hnsw-m", s.hnswM}, {"vector-dim", s.dim}, {"projection-input-dim", s.inputDim}, {"size", s.count},
		{"max-level", (bits.Len(uint(s.count)) - 1) / 2}, {"attributes-count", s.attributed}, {"vset-uid", 0},
		{"hnsw-max-node-uid", s.count},
	}
	c.Reply.Map(1 + len(fields))
	c.Reply.Simple("quant-type")
	c.Reply.Simple(quantizationNames[s.quantization])
	for _, f := range fields {
		c.Reply.Simple(f.name)
		c.Reply.Int(int64(f.value))
	}
}

// finish calls read at once if it has little work to do, and otherwise in time slices. See module.MapValue.Scan.
func finish(c *module.MapCall, v module.MapValue, work int, read func(*module.Scan)) {
	if work > module.SliceWork {
		v.Scan(read)
		return
	}
	read(&module.Scan{Map: v.Map(), Reply: c.Reply, Pause: c.Pause, Send: c.Pause})
}

// Costs in the units of module.Pause.
const (
	lookupWork   = 4   // finding an entry
	bytesPerWork = 256 // copying text or comparing records
)

// Range implements VRANGE.
func Range(c *module.MapCall) {
	count, ok := int64(-1), true
	if len(c.Args) == 5 {
		count, ok = resp.ParseInt(c.Args[4])
	}
	switch start, end := c.Args[2], c.Args[3]; {
	case len(c.Args) > 5:
		c.WrongArity("vrange")
	case !ok:
		c.Reply.Error("ERR invalid COUNT value")
	case !isBound(start):
		c.Reply.Error("ERR invalid start range format")
	case !isBound(end):
		c.Reply.Error("ERR invalid end range format")
	case start[0] == '+' || end[0] == '-':
		c.Reply.Error("ERR '-' can only be used as first argument, '+' only as second")
	default:
		replyRange(c, start, end, count)
	}
}

func isBound(b []byte) bool {
	return len(b) == 1 && (b[0] == '-' || b[0] == '+') || len(b) > 1 && (b[0] == '[' || b[0] == '(')
}

// below returns the number of names below a bound. With inclusive, that includes the bound's own name.
func (s *set) below(bound []byte, inclusive bool) int {
	switch {
	case bound[0] == '-':
		return 0
	case bound[0] == '+' || s.count == 0:
		return s.count
	}
	rank, found := s.m.Rank(nameKey(bound[1:]), bound[1:])
	if found && inclusive {
		rank++
	}
	return rank
}

func replyRange(c *module.MapCall, start, end []byte, count int64) {
	v, s, ok := openKey(c)
	if !ok {
		return
	}
	first := s.below(start, start[0] == '(')
	n := max(s.below(end, end[0] == '[')-first, 0)
	if count >= 0 {
		n = min(n, int(count))
	}
	c.Reply.Array(n)
	finish(c, v, n, func(scan *module.Scan) {
		module.Walk(scan.Map, first, n, false, scan.Send, func(_ uint64, name, _ []byte) (int, bool) {
			scan.Reply.Bulk(name)
			return 1 + len(name)/bytesPerWork, true
		})
	})
}

// RandomMember implements VRANDMEMBER.
func RandomMember(c *module.MapCall) {
	if len(c.Args) > 3 {
		c.WrongArity("vrandmember")
		return
	}
	count, counted, ok := 1, len(c.Args) == 3, true
	if counted {
		count, ok = parseBetween(c.Args[2], -math.MaxInt64, math.MaxInt64)
	}
	if !ok {
		c.Reply.Error("ERR COUNT value is not an integer")
		return
	}
	v, s, ok := openKey(c)
	if !ok {
		return
	}
	n, d := min(count, s.count), drawer{random: *rand.NewPCG(c.Seed, 0), size: s.count}
	if count < 0 && s.count > 0 {
		n = -count
	} else if n = max(n, 0); n > 1 {
		d.swapped = map[int]int{}
	}
	if counted {
		c.Reply.Array(n)
	} else if n == 0 {
		c.Reply.Null()
	}
	bounded := min(n, math.MaxInt64>>4) // so that the following products don't overflow
	if c.Reply.Expect(int64(bounded * len("$0\r\n\r\n"))); c.Reply.Over() {
		return
	}
	finish(c, v, bounded*lookupWork, func(scan *module.Scan) {
		s.m = scan.Map
		for i := 0; i < n && !scan.Reply.Over(); i++ {
			name, _ := s.at(d.next())
			scan.Reply.Bulk(name)
			scan.Send(lookupWork + len(name)/bytesPerWork)
		}
	})
}

// drawer returns random ranks below size.
type drawer struct {
	random rand.PCG
	size   int

	// swapped is nil if ranks may repeat. Otherwise it has the changed positions of a Fisher-Yates shuffle.
	swapped map[int]int
}

func (d *drawer) next() int {
	high, _ := bits.Mul64(d.random.Uint64(), uint64(d.size))
	if d.swapped == nil {
		return int(high)
	}
	rank := d.at(int(high))
	d.size--
	d.swapped[int(high)] = d.at(d.size)
	return rank
}

func (d *drawer) at(position int) int {
	if rank, ok := d.swapped[position]; ok {
		return rank
	}
	return position
}
