package timeseries

import (
	"slices"

	"duva/cache/module"
)

const errEmptyBuckets = "ERR TSDB: EMPTY would add more than 1000000 buckets; use a shorter range, longer buckets or COUNT"

// stepWork is the work after which a step ends.
const stepWork = module.SliceWork / 4

// Scanner runs range queries in steps. The series must not change between the steps of a query. A Scanner has 30 KB, so
// it should be reused. The zero value is ready to use.
//
// It only reads forward, so both directions give the same rows. A reverse query with COUNT starts near the end of its
// range, and starts again further back until it has enough rows.
type Scanner struct {
	cursor
	q       Query
	needs   needs
	latest  neighbor // the open bucket of a rule, which follows the stored samples
	from    int64    // where the current attempt has started
	reach   int      // how many blocks before the end of the range that is; 0 until the first attempt
	partial bool     // the attempt has left out older samples
	base    int      // number of rows that the caller had before the query
	fault   string
	stopped bool

	buffer
	lookup buffer // for the neighbors of buckets

	// If stream is set, a long result is not kept. Steps after the first keptValues record where they started instead.
	stream  bool
	dropped []cursor
}

// cursor is the progress of a query. Repeating a step from a copy of its cursor gives the same rows.
type cursor struct {
	next    int64 // the oldest timestamp that has not been read
	drained bool  // all stored samples have been read
	done    bool

	inBucket     bool
	start, limit int64 // the current bucket's start, and its last timestamp
	acc          Accumulator
	ahead        neighbor // the result of the last lookup of a following number
	aheadKnown   bool

	rows, empties int64
	blind         int64 // rows before the first number, which lack the previous value for Last
}

// Scan runs a query, and appends its rows in the order of the reply. If open is not nil, it is the sample that LATEST
// adds. Scan calls pause after each step. It returns the text of an error reply if the query exceeds a limit.
func (sc *Scanner) Scan(q *Query, s Series, open *Sample, rows *Rows, pause module.Pause) (fault string) {
	sc.begin(q, open)
	sc.runToEnd(s, rows, pause)
	return sc.fault
}

// Stop makes Scan return when its pause does. The new rows are then not valid.
func (sc *Scanner) Stop() { sc.stopped = true }

func (sc *Scanner) runToEnd(s Series, rows *Rows, pause module.Pause) {
	for done := false; !done && !sc.stopped; pause(sc.spent()) {
		done = sc.run(s, rows, stepWork)
	}
}

func (sc *Scanner) begin(q *Query, open *Sample) {
	sc.q, sc.needs, sc.latest, sc.reach = *q, 0, neighbor{}, 0
	sc.fault, sc.stopped, sc.stream = "", false, false
	sc.spent() // an earlier query may have been abandoned
	for _, g := range q.Aggregators {
		sc.needs |= g.needs()
	}
	if open != nil {
		sc.latest = neighbor{*open, true}
	}
}

// run continues the query, and reports whether it has ended. It returns after about maxWork. The new rows are not valid
// before the end.
func (sc *Scanner) run(s Series, rows *Rows, maxWork int) (done bool) {
	if sc.reach == 0 {
		rows.Width = sc.q.width()
		sc.base = rows.Len()
		sc.attempt(s, rows)
	}
	for until := sc.work + maxWork; sc.work < until; {
		if sc.advance(s, rows); sc.done && sc.complete() {
			sc.finish(rows)
			return true
		} else if sc.done {
			sc.attempt(s, rows)
		}
	}
	return false
}

// spent returns the work since its last call.
func (sc *Scanner) spent() int {
	work := sc.work + sc.lookup.work
	sc.work, sc.lookup.work = 0, 0
	return work
}

// complete reports whether the attempt that has just ended has all the rows. If it has left out older samples, its first
// rows may be wrong, and don't count.
func (sc *Scanner) complete() bool {
	return !sc.partial || sc.fault != "" || sc.rows-max(sc.blind, 1) >= sc.q.Count
}

func (sc *Scanner) finish(rows *Rows) {
	switch {
	case sc.fault != "":
		rows.truncate(sc.base)
	case sc.q.Reverse:
		rows.reverse(sc.base)
		if sc.rows > sc.q.limit() && len(sc.dropped) == 0 {
			rows.truncate(sc.base + int(sc.q.Count))
		}
	}
}

// attempt starts the query, or starts it again further back.
func (sc *Scanner) attempt(s Series, rows *Rows) {
	q, h := &sc.q, s.head()
	rows.truncate(sc.base)
	sc.from, sc.reach, sc.partial, sc.dropped = max(q.From, h.floor()), max(sc.reach*2, 1), false, sc.dropped[:0]
	if q.Reverse && q.Count > 0 && len(q.times) == 0 {
		sc.startNearEnd(s, h)
	}
	sc.cursor = cursor{next: sc.from, done: sc.from > q.To}
	if last, ok := h.last(); ok && sc.latest.Time <= last.Time {
		sc.latest.exists = false
	}
	if sc.needs&needsArea == 0 || sc.done {
		return
	}
	sc.acc.last = sc.lookup.numberBefore(s, sc.from)
	if q.empty && sc.acc.last.exists && sc.lookup.numberAfter(s, sc.from-1).exists {
		sc.open(q.bucket(sc.from))
	}
}

// startNearEnd moves the start of the attempt to sc.reach blocks before the end of the range. The tail counts as one.
func (sc *Scanner) startNearEnd(s Series, h head) {
	from, left := int64(0), sc.reach
	if h.tailSamples() > 0 && h.time(0) <= sc.q.To {
		from, left = h.time(0), left-1
	}
	if left > 0 {
		s.eachBlockBack(sc.q.To, &sc.block, func(int) bool {
			sc.work += summaryWork
			from, left = sc.block.First, left-1
			return left > 0
		})
	}
	if left == 0 && from > sc.from && h.sealedSamples() > 0 {
		sc.from, sc.partial = from, true
	}
}

// advance is step, but drops the rows if a streamed result has become long.
func (sc *Scanner) advance(s Series, rows *Rows) {
	if !sc.stream || len(rows.Values) < keptValues {
		sc.step(s, rows)
		return
	}
	start, kept := sc.cursor, rows.Len()
	if sc.step(s, rows); rows.Len() > kept {
		sc.dropped = append(sc.dropped, start)
		rows.truncate(kept)
	}
}

// step does about stepWork.
func (sc *Scanner) step(s Series, rows *Rows) {
	if sc.done {
		return
	}
	st := stepper{Scanner: sc, s: s, out: rows, until: sc.work + stepWork}
	if !sc.drained {
		if sc.drained = sc.read(s, sc.next, sc.q.To, st.summarize, st.visit); !sc.drained {
			return
		}
	}
	if l := sc.latest; l.exists && sc.next <= l.Time && l.Time <= sc.q.To {
		sc.resize(0)
		if sc.insert(0, l.Sample); !st.take(sc.q.filter(sc.samples), true) {
			return
		}
		sc.next = plus(l.Time, 1)
	}
	st.closeRange()
}

// open starts a bucket.
func (sc *Scanner) open(bucket int64) {
	sc.inBucket, sc.start, sc.limit = true, bucket, sc.q.last(bucket)
	sc.acc.restart(max(bucket, sc.from))
}

// stepper holds the state of one step. Its methods report whether the step can continue.
type stepper struct {
	*Scanner
	s     Series
	out   *Rows
	until int // the value of work at which the step ends
}

// summarize reports whether the summary of the current block makes it unnecessary to decode it.
func (st *stepper) summarize() bool {
	q, k := &st.q, &st.block
	if q.filters() {
		return q.byValue && (k.Max < q.low || k.Min > q.high) || len(q.times) > 0 && !q.wantsTime(k.First, k.Last)
	}
	return st.inBucket && st.inside(st.next, min(st.limit, q.To)) && st.acc.addSummary(st.needs, k)
}

// visit takes the samples of a block or the tail.
func (st *stepper) visit(run samples) bool {
	if !st.take(st.q.filter(run), st.block.NaNs != 0) {
		return false
	}
	if st.block.NaNs == unknownNaNs || st.block.Last >= st.q.To {
		return true // no stored samples follow
	}
	st.next = st.block.Last + 1
	return st.work < st.until
}

// take adds samples that have passed the filters. If it stops early, it leaves st.next at the first one that remains.
func (st *stepper) take(run samples, nans bool) bool {
	if len(st.q.Aggregators) == 0 {
		if !st.q.Reverse {
			run = run.slice(0, int(min(int64(run.len()), st.q.limit()-st.rows)))
		}
		st.out.Times, st.out.Values = append(st.out.Times, run.times...), append(st.out.Values, run.values...)
		st.work += run.len() / 32
		return st.counted(run.len())
	}
	for run.len() > 0 {
		first := run.at(0)
		if (!st.inBucket || first.Time > st.limit) && !st.moveTo(first.Time, neighbor{first, isNumber(first.Value)}) {
			st.next = first.Time
			return false
		}
		n := lengthThrough(run.times, st.limit)
		st.acc.addRun(st.needs, run.slice(0, n), nans)
		run = run.slice(n, run.len())
	}
	return true
}

// lengthThrough returns the number of timestamps that are at most limit. It is fast if there are few or all of them.
func lengthThrough(times []int64, limit int64) int {
	if times[len(times)-1] <= limit {
		return len(times)
	}
	n := 0
	for n+16 < len(times) && times[n+16] <= limit {
		n += 16
	}
	for times[n] <= limit {
		n++
	}
	return n
}

// counted notes new rows, and ends a forward query that has reached its COUNT.
func (st *stepper) counted(rows int) bool {
	st.rows += int64(rows)
	st.done = !st.q.Reverse && st.rows == st.q.limit()
	return !st.done
}

// moveTo closes buckets until the one that contains t is open. next is the first number after them, if it is known.
func (st *stepper) moveTo(t int64, next neighbor) bool {
	q := &st.q
	if !st.inBucket {
		st.open(q.bucket(t))
	}
	for t > st.limit {
		if !st.closeBucket(next) {
			return false
		}
		bucket := st.limit + 1
		if t-bucket >= q.duration && !q.empty {
			bucket = q.bucket(t)
		} else if t-bucket >= q.duration {
			if bucket = st.enterGap(bucket, (t-bucket)/q.duration); st.done {
				return false
			}
		}
		if st.open(bucket); t > st.limit && st.work >= st.until {
			return false
		}
	}
	return true
}

// enterGap returns the next empty bucket to report, given the first of n. It ends the query if there are too many.
func (st *stepper) enterGap(bucket, n int64) int64 {
	q := &st.q
	if q.Reverse && n > q.limit() { // the reply cannot reach back to the start of the gap
		bucket, n = bucket+(n-q.Count)*q.duration, q.Count
	} else if !q.Reverse {
		n = min(n, q.limit()-st.rows)
	}
	if n > maxEmptyBuckets-st.empties {
		st.fault, st.done = errEmptyBuckets, true
	}
	st.empties++
	return bucket
}

// closeBucket appends the current bucket's row, unless it has nothing to report.
func (st *stepper) closeBucket(next neighbor) bool {
	q := &st.q
	if !q.empty && !slices.ContainsFunc(q.Aggregators, st.acc.saw) {
		return true
	}
	if st.needs&needsArea != 0 && !next.exists {
		next = st.following(min(st.limit, q.To))
	}
	if st.acc.findLast(st.s, &st.lookup); st.needs&needsLast != 0 && !st.acc.last.exists {
		st.blind++
	}
	st.out.Times = append(st.out.Times, q.timestamp(st.start))
	end := min(q.end(st.start), q.To)
	for _, g := range q.Aggregators {
		st.out.Values = append(st.out.Values, st.acc.result(g, end, next))
	}
	st.work += 1 + len(q.Aggregators)/4
	return st.counted(1)
}

// following returns the first number after t. t must not decrease from call to call.
func (st *stepper) following(t int64) neighbor {
	if !st.aheadKnown || st.ahead.exists && st.ahead.Time <= t {
		st.ahead, st.aheadKnown = st.lookup.numberAfter(st.s, t), true
	}
	return st.ahead
}

// closeRange reports the last bucket. With TWA and EMPTY, the line continues to the end of the range if a number follows.
func (st *stepper) closeRange() {
	q := &st.q
	if st.inBucket && q.empty && st.needs&needsArea != 0 && st.acc.last.exists {
		if next := st.lookup.numberAfter(st.s, q.To); next.exists && !st.moveTo(q.To, next) {
			return
		}
	}
	if st.inBucket {
		st.closeBucket(neighbor{})
	}
	st.done = true
}
