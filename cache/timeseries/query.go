package timeseries

import (
	"bytes"
	"cmp"
	"slices"

	"duva/cache/module"
	"duva/resp"
)

// Limits of a query.
const (
	maxAggregators  = 16
	maxFilterTimes  = 128
	maxEmptyBuckets = 1_000_000
)

// Query describes a range query. To parse one, call ParseBounds, then ParseOption for each option, and then Check. These
// return the text of an error reply, or "". A Query does not refer to the arguments.
type Query struct {
	From, To    int64
	Reverse     bool
	Latest      bool
	Count       int64        // 0 means no limit
	Aggregators []Aggregator // none for the samples themselves

	times     []int64 // FILTER_BY_TS, sorted
	byValue   bool
	low, high float64 // FILTER_BY_VALUE

	grid
	empty  bool
	halves int64 // BUCKETTIMESTAMP, in halves of a bucket

	openStart, openEnd bool // the bound was given as - or +
	aligned            bool
	alignFault         string
}

// ParseBounds parses the first and last timestamp.
func (q *Query) ParseBounds(from, to []byte) (fault string) {
	q.openStart, q.openEnd = string(from) == "-", string(to) == "+"
	var ok bool
	if q.From, ok = parseNatural(from); q.openStart {
		q.From = 0
	} else if !ok {
		return "ERR TSDB: wrong fromTimestamp"
	}
	if q.To, ok = parseNatural(to); q.openEnd {
		q.To = endOfTime
	} else if !ok {
		return "ERR TSDB: wrong toTimestamp"
	}
	return ""
}

// ParseOption parses the option at the start of args, and returns the number of arguments that it has used. It returns
// 0 if args[0] is not the name of a range option.
func (q *Query) ParseOption(args [][]byte) (n int, fault string) {
	switch name := args[0]; {
	case module.Is(name, "COUNT"):
		return 2, q.parseCount(args[1:])
	case module.Is(name, "AGGREGATION"):
		q.Aggregators, q.duration, fault = parseAggregation(args[1:])
		return 3, fault
	case module.Is(name, "LATEST"):
		q.Latest = true
		return 1, ""
	case module.Is(name, "EMPTY"):
		q.empty = true
		return 1, ""
	case module.Is(name, "ALIGN"):
		return 2, q.parseAlignment(argument(args, 1))
	case module.Is(name, "BUCKETTIMESTAMP"):
		return 2, q.parseBucketTimestamp(argument(args, 1))
	case module.Is(name, "FILTER_BY_VALUE"):
		return 3, q.parseValueFilter(args[1:])
	case module.Is(name, "FILTER_BY_TS"):
		fault = q.parseTimeFilter(args[1:])
		return 1 + len(q.times), fault
	}
	return 0, ""
}

// Check validates the combination of options.
func (q *Query) Check() (fault string) {
	if q.aligned && len(q.Aggregators) == 0 {
		return "ERR TSDB: ALIGN parameter can only be used with AGGREGATION"
	}
	return q.alignFault
}

// argument returns args[i], or nil if there are too few.
func argument(args [][]byte, i int) []byte {
	if i < len(args) {
		return args[i]
	}
	return nil
}

func (q *Query) parseCount(args [][]byte) (fault string) {
	if len(args) == 0 {
		return "ERR TSDB: COUNT argument is missing"
	}
	var ok bool
	if q.Count, ok = resp.ParseInt(args[0]); !ok {
		return "ERR TSDB: Couldn't parse COUNT"
	} else if q.Count < 1 {
		return "ERR TSDB: Invalid COUNT value"
	}
	return ""
}

// parseAggregation parses the two arguments of AGGREGATION.
func parseAggregation(args [][]byte) (list []Aggregator, duration int64, fault string) {
	duration, ok := resp.ParseInt(argument(args, 1))
	if !ok {
		return nil, 0, "ERR TSDB: Couldn't parse AGGREGATION; give an aggregator and a whole number of milliseconds"
	}
	for name := range bytes.SplitSeq(args[0], []byte(",")) {
		g, ok := ParseAggregator(name)
		switch {
		case len(name) == 0:
			return nil, 0, "ERR TSDB: Empty aggregation type in list"
		case !ok:
			return nil, 0, "ERR TSDB: Unknown aggregation type" // programs compare the whole text
		case len(list) == maxAggregators:
			return nil, 0, "ERR TSDB: Too many aggregation types; at most 16 are allowed"
		}
		list = append(list, g)
	}
	if duration < 1 {
		return nil, 0, "ERR TSDB: bucketDuration must be greater than zero"
	}
	return list, duration, ""
}

func (q *Query) parseAlignment(arg []byte) (fault string) {
	q.aligned = true
	switch t, ok := parseNatural(arg); {
	case ok:
		q.alignment = t
	case string(arg) == "-" || module.Is(arg, "start"):
		if q.alignment = q.From; q.openStart {
			q.alignFault = "ERR TSDB: start alignment can only be used with explicit start timestamp"
		}
	case string(arg) == "+" || module.Is(arg, "end"):
		if q.alignment = q.To; q.openEnd {
			q.alignFault = "ERR TSDB: end alignment can only be used with explicit end timestamp"
		}
	default:
		return "ERR TSDB: unknown ALIGN parameter"
	}
	return ""
}

// bucketTimestamps holds the names of a bucket's start, middle and end.
var bucketTimestamps = [...][]string{{"-", "start", "low"}, {"~", "mid"}, {"+", "end", "high"}}

func (q *Query) parseBucketTimestamp(arg []byte) (fault string) {
	for halves, names := range bucketTimestamps {
		if slices.ContainsFunc(names, func(name string) bool { return module.Is(arg, name) }) {
			q.halves = int64(halves)
			return ""
		}
	}
	return "ERR TSDB: unknown BUCKETTIMESTAMP parameter"
}

func (q *Query) parseValueFilter(args [][]byte) (fault string) {
	if len(args) < 2 {
		return "ERR TSDB: FILTER_BY_VALUE one or more arguments are missing"
	}
	if q.low, q.byValue = parseLimit(args[0]); !q.byValue {
		return "ERR TSDB: Couldn't parse MIN"
	}
	if q.high, q.byValue = parseLimit(args[1]); !q.byValue {
		return "ERR TSDB: Couldn't parse MAX"
	}
	return ""
}

func (q *Query) parseTimeFilter(args [][]byte) (fault string) {
	q.times = nil
	for _, arg := range args {
		t, ok := parseNatural(arg)
		if !ok {
			break
		}
		if len(q.times) == maxFilterTimes {
			return "ERR TSDB: FILTER_BY_TS accepts at most 128 timestamps"
		}
		q.times = append(q.times, t)
	}
	if len(q.times) == 0 {
		return "ERR TSDB: FILTER_BY_TS one or more arguments are missing"
	}
	slices.Sort(q.times)
	return ""
}

// width returns the number of values in a row.
func (q *Query) width() int { return max(len(q.Aggregators), 1) }

// limit returns the highest number of rows.
func (q *Query) limit() int64 { return cmp.Or(q.Count, endOfTime) }

func (q *Query) filters() bool { return q.byValue || len(q.times) > 0 }

// timestamp returns the time that is reported for a bucket.
func (q *Query) timestamp(bucket int64) int64 {
	return plus(max(bucket, 0), int64(uint64(q.duration)*uint64(q.halves)/2))
}

// filter removes the samples that don't pass the filters, in place.
func (q *Query) filter(run samples) samples {
	if !q.filters() {
		return run
	}
	n := 0
	for i, v := range run.values {
		if q.byValue && !(q.low <= v && v <= q.high) || len(q.times) > 0 && !q.wantsTime(run.times[i], run.times[i]) {
			continue
		}
		run.times[n], run.values[n] = run.times[i], v
		n++
	}
	return run.slice(0, n)
}

// wantsTime reports whether FILTER_BY_TS lists a timestamp in a range.
func (q *Query) wantsTime(from, to int64) bool {
	i, _ := slices.BinarySearch(q.times, from)
	return i < len(q.times) && q.times[i] <= to
}
