package countmin

import (
	"math"

	"duva/cache/internal/portablemath"
	"duva/cache/internal/sketch"
	"duva/cache/module"
	"duva/resp"
)

const (
	errExists      sketch.Error = "CMS: key already exists"
	errNoKey       sketch.Error = "CMS: key does not exist"
	errWidth       sketch.Error = "ERR CMS: invalid width"
	errDepth       sketch.Error = "ERR CMS: invalid depth"
	errEstimate    sketch.Error = "ERR CMS: invalid overestimation value"
	errProbability sketch.Error = "ERR CMS: invalid prob value"
	errIncrement   sketch.Error = "ERR CMS: Cannot parse number"
	errNegative    sketch.Error = "ERR CMS: Number cannot be negative"
	errSaturated   sketch.Error = "ERR CMS: INCRBY overflow"
)

// InitByDim runs CMS.INITBYDIM.
func InitByDim(c *module.Call) { create(c, parseDimensions) }

// InitByProb runs CMS.INITBYPROB.
func InitByProb(c *module.Call) { create(c, parseAccuracy) }

// InitByDimGrowth returns the bytes that CMS.INITBYDIM will add.
func InitByDimGrowth(c *module.Call) int { return createGrowth(c, parseDimensions) }

// InitByProbGrowth returns the bytes that CMS.INITBYPROB will add.
func InitByProbGrowth(c *module.Call) int { return createGrowth(c, parseAccuracy) }

// parser reads the two arguments that determine the shape of a new sketch.
type parser func(first, second []byte) (shape, sketch.Error)

func create(c *module.Call, parse parser) {
	if s, err := parse(c.Args[2], c.Args[3]); !sketch.Failed(c, err) {
		sketch.Create(c, Type, header{shape: s}.appendTo(*c.Scratch()), s.length(), errExists)
	}
}

func createGrowth(c *module.Call, parse parser) int {
	s, err := parse(c.Args[2], c.Args[3])
	if err != "" {
		return 0
	}
	return sketch.CreateGrowth(c, Type, s.length())
}

func parseDimensions(first, second []byte) (shape, sketch.Error) {
	width, ok := resp.ParseInt(first)
	if !ok || width < 1 {
		return shape{}, errWidth
	}
	depth, ok := resp.ParseInt(second)
	if !ok || depth < 1 {
		return shape{}, errDepth
	}
	return newShape(float64(width), float64(depth))
}

func parseAccuracy(first, second []byte) (shape, sketch.Error) {
	excess, ok := module.ParseFloat(first)
	if !ok || excess <= 0 || excess >= 1 {
		return shape{}, errEstimate
	}
	probability, ok := module.ParseFloat(second)
	if !ok || float32(probability) <= 0 || probability >= 1 {
		return shape{}, errProbability
	}
	depth := log10(float32(probability)) / log10(0.5)
	return newShape(math.Ceil(2/excess), max(math.Ceil(float64(depth)), 1))
}

// log10 has the precision with which RedisBloom computes the depth. Sketches can be merged only if their depths agree.
func log10(x float32) float32 { return float32(portablemath.Log(float64(x)) / math.Ln10) }

func newShape(width, depth float64) (shape, sketch.Error) {
	if width*depth > maxCounters {
		return shape{}, sketch.ErrTooLarge
	}
	return shape{uint32(width), uint32(depth)}, ""
}

// IncrBy runs CMS.INCRBY.
func IncrBy(c *module.Call) {
	pairs := c.Args[2:]
	if len(pairs)%2 != 0 {
		c.WrongArity("cms.incrby")
		return
	}
	var t table
	if !t.open(c, 0) || sketch.Failed(c, checkIncrements(pairs)) {
		return
	}
	if !t.BeginWrite(sketch.HashWorkOf(pairs, 2) * int64(t.depth)) {
		return
	}
	c.Reply.Array(len(pairs) / 2)
	for ; len(pairs) > 0; pairs = pairs[2:] {
		n, _ := resp.ParseInt(pairs[1])
		if count := t.add(pairs[0], n); count == math.MaxUint32 {
			sketch.Failed(c, errSaturated)
		} else {
			c.Reply.Int(int64(count))
		}
	}
	t.Write(0, t.appendTo(make([]byte, 0, headerBytes)))
	t.Commit()
}

func checkIncrements(pairs [][]byte) sketch.Error {
	for ; len(pairs) > 0; pairs = pairs[2:] {
		if n, ok := resp.ParseInt(pairs[1]); !ok {
			return errIncrement
		} else if n < 0 {
			return errNegative
		}
	}
	return ""
}

// Query runs CMS.QUERY.
func Query(c *module.Call) {
	var t table
	items := c.Args[2:]
	if !t.open(c, 0) || !t.BeginRead(sketch.HashWorkOf(items, 1)*int64(t.depth)) {
		return
	}
	c.Reply.Array(len(items))
	for _, item := range items {
		c.Reply.Int(int64(t.count(item)))
	}
}

// Info runs CMS.INFO.
func Info(c *module.Call) {
	var t table
	if t.open(c, 0) {
		c.Reply.Map(3)
		sketch.Field(c, "width", t.width)
		sketch.Field(c, "depth", t.depth)
		sketch.Field(c, "count", t.total)
	}
}
