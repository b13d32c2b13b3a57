package tdigest

import (
	"math"

	"duva/cache/internal/sketch"
	"duva/cache/module"
	"duva/resp"
)

const (
	errQuantile      sketch.Error = "ERR T-Digest: error parsing quantile"
	errQuantileRange sketch.Error = "ERR T-Digest: quantile should be in [0,1]"
	errCDF           sketch.Error = "ERR T-Digest: error parsing cdf"
	errValue         sketch.Error = "ERR T-Digest: error parsing value"
	errRank          sketch.Error = "ERR T-Digest: error parsing rank"
	errRankRange     sketch.Error = "ERR T-Digest: rank needs to be non negative"
	errLowCut        sketch.Error = "ERR T-Digest: error parsing low_cut_percentile"
	errHighCut       sketch.Error = "ERR T-Digest: error parsing high_cut_percentile"
	errCutRange      sketch.Error = "ERR T-Digest: low_cut_percentile and high_cut_percentile should be in [0,1]"
	errCutOrder      sketch.Error = "ERR T-Digest: low_cut_percentile should be lower than high_cut_percentile"
)

// answerWork is the work of answering for one argument.
const answerWork = 4

// query runs a command that has an answer for each of its arguments. The curve is passed by value, so that it stays on
// the stack.
func query(c *module.Call, parse func([]byte) (float64, sketch.Error), answer func(v curve, x float64)) {
	var d digest
	args := c.Args[2:]
	if !d.open(c, 0) || !sketch.Begin(c, d.work()+answerWork*int64(len(args))) {
		return
	}
	w := workspaceOf(c)
	if sketch.Failed(c, w.parse(c, args, parse)) {
		return
	}
	v := d.trace(c, w)
	c.Reply.Array(len(args))
	for i, x := range w.values {
		if answer(v, x); i%16 == 15 {
			c.Pause(16 * answerWork)
		}
	}
}

func parseNumber(arg []byte, invalid sketch.Error) (float64, sketch.Error) {
	if x, ok := module.ParseFloat(arg); ok {
		return x, ""
	}
	return 0, invalid
}

func parseValue(arg []byte) (float64, sketch.Error) { return parseNumber(arg, errValue) }

func parseQuantile(arg []byte) (float64, sketch.Error) {
	q, err := parseNumber(arg, errQuantile)
	if q < 0 || q > 1 {
		err = errQuantileRange
	}
	return q, err
}

func parseRank(arg []byte) (float64, sketch.Error) {
	switch n, ok := resp.ParseInt(arg); {
	case !ok:
		return 0, errRank
	case n < 0:
		return 0, errRankRange
	default:
		return float64(n), ""
	}
}

// Quantile runs TDIGEST.QUANTILE.
func Quantile(c *module.Call) {
	query(c, parseQuantile, func(v curve, q float64) { c.Reply.Double(v.quantile(q)) })
}

// CDF runs TDIGEST.CDF.
func CDF(c *module.Call) {
	parse := func(arg []byte) (float64, sketch.Error) { return parseNumber(arg, errCDF) }
	query(c, parse, func(v curve, x float64) { c.Reply.Double(v.cdf(x)) })
}

// Rank runs TDIGEST.RANK.
func Rank(c *module.Call) {
	query(c, parseValue, func(v curve, x float64) { c.Reply.Int(v.rank(x, false)) })
}

// RevRank runs TDIGEST.REVRANK.
func RevRank(c *module.Call) {
	query(c, parseValue, func(v curve, x float64) { c.Reply.Int(v.rank(x, true)) })
}

// ByRank runs TDIGEST.BYRANK.
func ByRank(c *module.Call) {
	query(c, parseRank, func(v curve, rank float64) { c.Reply.Double(v.byRank(rank, false)) })
}

// ByRevRank runs TDIGEST.BYREVRANK.
func ByRevRank(c *module.Call) {
	query(c, parseRank, func(v curve, rank float64) { c.Reply.Double(v.byRank(rank, true)) })
}

// TrimmedMean runs TDIGEST.TRIMMED_MEAN.
func TrimmedMean(c *module.Call) {
	var d digest
	if !d.open(c, 0) || !sketch.Begin(c, d.work()) {
		return
	}
	if low, high, err := parseCuts(c.Args[2], c.Args[3]); !sketch.Failed(c, err) {
		v := d.trace(c, workspaceOf(c))
		c.Reply.Double(v.trimmedMean(low, high))
	}
}

func parseCuts(first, second []byte) (low, high float64, err sketch.Error) {
	low, lowValid := module.ParseFloat(first)
	high, highValid := module.ParseFloat(second)
	switch {
	case !lowValid:
		err = errLowCut
	case !highValid:
		err = errHighCut
	case min(low, high) < 0 || max(low, high) > 1:
		err = errCutRange
	case low >= high:
		err = errCutOrder
	}
	return low, high, err
}

// Min runs TDIGEST.MIN.
func Min(c *module.Call) {
	var d digest
	if d.open(c, 0) {
		d.replyExtreme(c, d.min)
	}
}

// Max runs TDIGEST.MAX.
func Max(c *module.Call) {
	var d digest
	if d.open(c, 0) {
		d.replyExtreme(c, d.max)
	}
}

func (d *digest) replyExtreme(c *module.Call, x float64) {
	if d.weight == 0 {
		x = math.NaN()
	}
	c.Reply.Double(x)
}

// Info runs TDIGEST.INFO.
func Info(c *module.Call) {
	var d digest
	if !d.open(c, 0) {
		return
	}
	c.Reply.Map(9)
	sketch.Field(c, "Compression", d.compression)
	sketch.Field(c, "Capacity", d.capacity())
	sketch.Field(c, "Merged nodes", d.merged)
	sketch.Field(c, "Unmerged nodes", d.unmerged)
	sketch.Field(c, "Merged weight", int64(d.weight)-int64(d.unmerged))
	sketch.Field(c, "Unmerged weight", d.unmerged)
	sketch.Field(c, "Observations", int64(d.weight))
	sketch.Field(c, "Total compressions", d.compressions)
	sketch.Field(c, "Memory usage", d.v.Len())
}
