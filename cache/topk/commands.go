package topk

import (
	"math"
	"math/bits"

	"duva/cache/internal/sketch"
	"duva/cache/module"
	"duva/resp"
)

const (
	errExists    sketch.Error = "TopK: key already exists"
	errNoKey     sketch.Error = "TopK: key does not exist"
	errDecay     sketch.Error = "ERR TopK: invalid decay value. must be '<= 1' & '> 0'"
	errIncrement sketch.Error = "ERR TopK: increment must be an integer greater or equal to 0 and smaller or equal to " +
		"100,000"
	errSkipped   sketch.Error = "ERR TopK: the item was not added, because another increment is invalid"
	errWithCount sketch.Error = "ERR WITHCOUNT keyword expected"
)

const maxIncrement = 100_000

// Reserve runs TOPK.RESERVE.
func Reserve(c *module.Call) {
	if h, err := parseReserve(c.Args[2:]); !sketch.Failed(c, err) {
		sketch.Create(c, Type, h.appendTo(*c.Scratch()), h.lengthFor(0), errExists)
	}
}

// ReserveGrowth returns the bytes that TOPK.RESERVE will add.
func ReserveGrowth(c *module.Call) int {
	h, err := parseReserve(c.Args[2:])
	if err != "" {
		return 0
	}
	return sketch.CreateGrowth(c, Type, h.lengthFor(0))
}

func parseReserve(args [][]byte) (header, sketch.Error) {
	if len(args) != 1 && len(args) != 4 {
		return header{}, "ERR wrong number of arguments for 'topk.reserve' command"
	}
	sizes, decay := [...]uint64{0, 8, 7}, 0.9
	for i, arg := range args[:min(len(args), len(sizes))] {
		n, ok := resp.ParseInt(arg)
		if !ok || n < 1 || n > math.MaxUint32 {
			return header{}, "ERR TopK: invalid " + [...]sketch.Error{"k", "width", "depth"}[i]
		}
		sizes[i] = uint64(n)
	}
	if len(args) == 4 {
		if decay, _ = module.ParseFloat(args[3]); !validDecay(decay) {
			return header{}, errDecay
		}
	}
	h, ok := newHeader(sizes[0], sizes[1], sizes[2], decay)
	if !ok {
		return h, sketch.ErrTooLarge
	}
	return h, ""
}

// Add runs TOPK.ADD.
func Add(c *module.Call) {
	var l list
	if l.open(c) {
		l.addAll(c, 1, l.work(c.Args[2:], 1))
	}
}

// IncrBy runs TOPK.INCRBY. If an increment is invalid, it adds nothing, and replies with an error for each item.
func IncrBy(c *module.Call) {
	pairs := c.Args[2:]
	if len(pairs)%2 != 0 {
		c.WrongArity("topk.incrby")
		return
	}
	var l list
	if !l.open(c) {
		return
	}
	work, valid := l.work(pairs, 2), true
	for i := 1; i < len(pairs) && valid; i += 2 {
		var n uint32
		n, valid = parseIncrement(pairs[i])
		work += wearWork(n, l.decay) * int64(l.depth)
	}
	if valid {
		l.addAll(c, 2, work)
		return
	}
	c.Reply.Array(len(pairs) / 2)
	for i := 1; i < len(pairs); i += 2 {
		if _, ok := parseIncrement(pairs[i]); ok {
			sketch.Failed(c, errSkipped)
		} else {
			sketch.Failed(c, errIncrement)
		}
	}
}

func parseIncrement(arg []byte) (uint32, bool) {
	n, ok := resp.ParseInt(arg)
	return uint32(n), ok && n >= 0 && n <= maxIncrement
}

// addAll adds the call's items. step is 2 if each is followed by an increment, and otherwise 1.
func (l *list) addAll(c *module.Call, step int, work int64) {
	args := c.Args[2:]
	if l.mostNames(args, step) > int64(module.MaxBytes-l.namesAt()) {
		sketch.Failed(c, sketch.ErrTooLarge)
		return
	}
	if !l.BeginWrite(work) {
		return
	}
	var d dice
	d.seed(c.Seed)
	c.Reply.Array(len(args) / step)
	for ; len(args) > 0; args = args[step:] {
		n := uint32(1)
		if step == 2 {
			n, _ = parseIncrement(args[1])
		}
		l.add(c, args[0], n, &d)
	}
	l.trim(c)
	l.Commit()
}

// mostNames returns an upper bound on the total length of the names while every step-th argument is added.
func (l *list) mostNames(args [][]byte, step int) int64 {
	var total, longest int64
	for i := 0; i < len(args); i += step {
		total, longest = total+int64(len(args[i])), max(longest, int64(len(args[i])))
	}
	return int64(l.live) + min(total, longest*int64(l.k))
}

// AddGrowth returns an upper bound on the bytes that TOPK.ADD will add.
func AddGrowth(c *module.Call) int { return growth(c, 1) }

// IncrByGrowth returns an upper bound on the bytes that TOPK.INCRBY will add.
func IncrByGrowth(c *module.Call) int { return growth(c, 2) }

func growth(c *module.Call, step int) int {
	v, ok := c.Find(0, Type)
	if !ok || !v.Exists() {
		return 0
	}
	var l list
	l.init(c, v)
	length, names := l.Len(), int(min(l.mostNames(c.Args[2:], step), module.MaxBytes))
	fits := len(c.Args) == 2+step && names-int(l.live) <= length-int(l.free)
	if fits || !l.crowded(length, names) {
		return 0
	}
	return max(l.lengthFor(names)-length, 0)
}

// openForItems opens the list for a command that looks up its arguments, and starts the reply.
func (l *list) openForItems(c *module.Call) bool {
	if !l.open(c) || !l.BeginRead(l.work(c.Args[2:], 1)) {
		return false
	}
	c.Reply.Array(len(c.Args) - 2)
	return true
}

// Query runs TOPK.QUERY.
func Query(c *module.Call) {
	var l list
	if l.openForItems(c) {
		for _, item := range c.Args[2:] {
			c.Reply.Bool(l.find(item, fingerprintOf(item)) >= 0)
		}
	}
}

// Count runs TOPK.COUNT.
func Count(c *module.Call) {
	var l list
	if l.openForItems(c) {
		for _, item := range c.Args[2:] {
			c.Reply.Int(int64(l.estimate(item)))
		}
	}
}

// List runs TOPK.LIST.
func List(c *module.Call) {
	var l list
	withCount := len(c.Args) == 3
	switch {
	case len(c.Args) > 3:
		c.WrongArity("topk.list")
		return
	case withCount && !module.Is(c.Args[2], "withcount"):
		sketch.Failed(c, errWithCount)
		return
	case !l.open(c) || !l.BeginRead(2*int64(l.k)+int64(l.live/sketch.BytesPerWork)):
		return
	}
	ranks := l.rank(c)
	c.Reply.Array(len(ranks) / rankBytes * (len(c.Args) - 1))
	for ; len(ranks) > 0; ranks = ranks[rankBytes:] {
		e := l.entry(int(le.Uint32(ranks)))
		if c.Reply.Bulk(l.name(e)); withCount {
			c.Reply.Int(int64(e.count))
		}
		l.Spend(1 + int(e.length)/sketch.BytesPerWork)
	}
}

// rankBytes is the size of an element in the result of rank: a position in the heap, and its count.
const rankBytes = 8

// rank returns the entries whose count is not 0, the highest first, and equal ones in heap order. It uses a radix sort,
// which is stable and can pause.
func (l *list) rank(c *module.Call) []byte {
	const step, stepWork = 64, 4 // elements between two pauses, and their work
	scratch, size := c.Scratch(), rankBytes*int(l.k)
	*scratch = sketch.Grow(*scratch, 2*size)
	ranks, spare, highest := (*scratch)[:0], (*scratch)[size:2*size], uint32(0)
	for i := range int(l.k) {
		if count := l.countOf(i); count != 0 {
			ranks, highest = le.AppendUint32(le.AppendUint32(ranks, uint32(i)), count), max(highest, count)
		}
		if i%step == 0 {
			l.Spend(stepWork)
		}
	}
	for digit := countField; digit < countField+(bits.Len32(highest)+7)/8; digit++ {
		var ends [256]int32
		for at := digit; at < len(ranks); at += rankBytes {
			ends[^ranks[at]] += rankBytes
		}
		for i := 1; i < len(ends); i++ {
			ends[i] += ends[i-1]
		}
		for at := len(ranks) - rankBytes; at >= 0; at -= rankBytes {
			end := &ends[^ranks[at+digit]]
			*end -= rankBytes
			le.PutUint64(spare[*end:], le.Uint64(ranks[at:]))
			if at%(step*rankBytes) == 0 {
				l.Spend(stepWork)
			}
		}
		ranks, spare = spare[:len(ranks)], ranks
	}
	return ranks
}

// Info runs TOPK.INFO.
func Info(c *module.Call) {
	var l list
	if l.open(c) {
		c.Reply.Map(4)
		sketch.Field(c, "k", l.k)
		sketch.Field(c, "width", l.width)
		sketch.Field(c, "depth", l.depth)
		c.Reply.Simple("decay")
		c.Reply.Double(l.decay)
	}
}
