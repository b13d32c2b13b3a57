package timeseries

import (
	"strings"

	"duva/cache/module"
	"duva/resp"
)

// latest returns the sample that LATEST adds to the series of the command's only key.
func latest(c *module.MapCall, v module.MapValue) (Sample, bool) {
	_, source, ok := sourceOf(c, 0, v)
	if !ok {
		return Sample{}, false
	}
	return source.OpenBucket(v.Key())
}

// Get implements TS.GET.
func Get(c *module.MapCall) {
	if len(c.Args) > 3 {
		c.WrongArity("ts.get")
		return
	}
	wantsLatest := len(c.Args) == 3
	v, ok := existing(c, 0)
	if !ok || failed(c, faultIf(wantsLatest && !module.Is(c.Args[2], "LATEST"), "ERR TSDB: wrong 3rd argument")) {
		return
	}
	last, ok := head(v.Head()).last()
	if wantsLatest {
		if open, isOpen := latest(c, v); isOpen {
			last, ok = open, true
		}
	}
	if ok {
		AppendSample(c.Reply, last)
	} else {
		c.Reply.Array(0)
	}
}

// ReadRange implements TS.RANGE.
func ReadRange(c *module.MapCall) { readRange(c, Query{}) }

// ReadRevRange implements TS.REVRANGE.
func ReadRevRange(c *module.MapCall) { readRange(c, Query{Reverse: true}) }

func readRange(c *module.MapCall, q Query) {
	v, ok := existing(c, 0)
	if !ok || failed(c, q.parse(c.Args[2:])) {
		return
	}
	var open *Sample
	if q.Latest {
		if s, ok := latest(c, v); ok {
			open = &s
		}
	}
	w := newWorkspace()
	sc, rows := &w.scanner, &w.rows
	rows.Reset()
	sc.begin(&q, open)
	sc.stream = true
	done := sc.run(Open(v.Map()), rows, module.SliceWork)
	if replyWork := rowWork * len(rows.Values); done && replyWork <= module.SliceWork {
		if !failed(c, sc.fault) {
			rows.Reply(c.Reply)
		}
		work := sc.spent() + replyWork
		w.release()
		c.Pause(work)
		return
	}
	v.Scan(func(scan *module.Scan) {
		sc.send(scan, rows, done)
		w.release()
	})
}

// parse parses the arguments of TS.RANGE that follow the key.
func (q *Query) parse(args [][]byte) (fault string) {
	if fault = q.ParseBounds(args[0], args[1]); fault != "" {
		return fault
	}
	for args = args[2:]; len(args) > 0; {
		n, fault := q.ParseOption(args)
		if fault != "" {
			return fault
		} else if n == 0 {
			return unknownOption(args[0])
		}
		args = args[n:]
	}
	return q.Check()
}

// Info implements TS.INFO. Its reply depends only on the contents of the series, because a script may store it.
func Info(c *module.MapCall) {
	if len(c.Args) > 3 {
		c.WrongArity("ts.info")
		return
	}
	debug := len(c.Args) == 3
	if debug && !module.Is(c.Args[2], "DEBUG") {
		c.Reply.Error(unknownOption(c.Args[2]))
		return
	}
	v, ok := existing(c, 0)
	if !ok {
		return
	}
	r := c.Reply
	r.Map(14 + 2*int(oneIf(debug)))
	w := newWorkspace()
	w.work = 0
	w.describe(r, Open(v.Map()))
	r.Simple("sourceKey")
	if name, _, ok := sourceOf(c, 0, v); ok {
		r.Bulk(name)
	} else {
		r.Null()
	}
	valid, n := validRules(c, 0, v)
	r.Simple("rules")
	ReplyPairs(r, n)
	for rule := range valid.all() {
		rule.describe(r)
	}
	o := head(v.Head()).options()
	infoField(r, "ignoreMaxTimeDiff", o.IgnoreTime)
	r.Simple("ignoreMaxValDiff")
	r.Double(o.IgnoreValue)
	if debug {
		r.Simple("keySelfName")
		r.Bulk(v.Key())
		r.Simple("Chunks")
		w.describeChunks(r, Open(v.Map()))
	}
	work := w.work + 2*n
	w.release()
	c.Pause(work)
}

func infoField(r *resp.Reply, name string, n int64) {
	r.Simple(name)
	r.Int(n)
}

// describe appends the fields of TS.INFO up to the labels.
func (b *buffer) describe(r *resp.Reply, s Series) {
	h := s.head()
	o, floor := h.options(), h.floor()
	total := h.samples()
	if floor > 0 {
		total -= b.count(s, 0, floor-1)
	}
	var first int64
	b.read(s, floor, endOfTime, never, func(run samples) bool {
		if run.len() > 0 {
			first = run.times[0]
		}
		return false
	})
	last, _ := h.last()
	const entryBytes = 10 // the key and the lengths
	source, _ := s.Source()
	infoField(r, "totalSamples", total)
	infoField(r, "memoryUsage", h.sealedBytes()+int64(entryBytes*s.m.Len()+len(h)+len(s.Labels())+len(source)+len(s.rules())))
	infoField(r, "firstTimestamp", first)
	infoField(r, "lastTimestamp", last.Time)
	infoField(r, "retentionTime", o.Retention)
	infoField(r, "chunkCount", int64(s.chunks()))
	infoField(r, "chunkSize", o.ChunkBytes)
	if r.Simple("chunkType"); o.Uncompressed {
		r.Simple("uncompressed")
	} else {
		r.Simple("compressed")
	}
	if r.Simple("duplicatePolicy"); o.Duplicates == PolicyUnset {
		r.Null()
	} else {
		r.Simple(o.Duplicates.String())
	}
	r.Simple("labels")
	s.Labels().Reply(r)
}

// chunks returns the number of sealed blocks, plus one for the tail.
func (s Series) chunks() int {
	rank, _ := s.m.Rank(firstBlockKey, nil)
	return s.m.Len() - rank
}

func (b *buffer) describeChunks(r *resp.Reply, s Series) {
	describe := func(first, last int64, samples, bytes int) {
		r.Map(5)
		infoField(r, "startTimestamp", first)
		infoField(r, "endTimestamp", last)
		infoField(r, "samples", int64(samples))
		infoField(r, "size", int64(bytes))
		r.Simple("bytesPerSample")
		r.Double(float64(bytes) / float64(max(samples, 1)))
		b.work += 5 * rowWork
	}
	r.Array(s.chunks())
	s.eachBlock(0, endOfTime, &b.block, func(bytes int) bool {
		describe(b.block.First, b.block.Last, b.block.Samples, bytes)
		return true
	})
	h := s.head()
	if last, ok := h.last(); ok {
		describe(h.time(0), last.Time, h.tailSamples(), len(h)-tailAt)
	} else {
		describe(0, 0, 0, 0)
	}
}

// describe appends a rule's entry in TS.INFO.
func (r rule) describe(reply *resp.Reply) {
	if reply.Proto == 3 {
		reply.Bulk(r.destination())
		reply.Array(3)
	} else {
		reply.Array(4)
		reply.Bulk(r.destination())
	}
	reply.Int(r.grid().duration)
	reply.Simple(strings.ToUpper(r.aggregator().String()))
	reply.Int(r.grid().alignment)
}
