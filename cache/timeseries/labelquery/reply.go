package labelquery

import (
	"duva/cache/timeseries"
	"duva/resp"
)

// Reply appends the command's reply.
func (r *Result) Reply(to *resp.Reply) {
	from, all := to.Mark(), r.sorted()
	switch {
	case r.q.Kind == Keys:
		to.Set(len(all))
		for _, series := range all {
			to.Bulk(series.key)
			r.Pause(recordWork)
		}
	case r.q.groupBy != nil:
		r.replyGroups(to, all)
	default:
		timeseries.ReplyPairs(to, len(all))
		for _, series := range all {
			r.replySeries(to, series)
		}
	}
	if r.fault != "" {
		to.Truncate(from)
		to.Error(r.fault)
	}
}

// beginElement starts the part of a reply for one series or group. RESP2 has an array of the name, the labels and the
// samples. RESP3 maps the name to an array of the given number of fields.
func beginElement(to *resp.Reply, name []byte, fields int) {
	if to.Proto == 3 {
		to.Bulk(name)
		to.Array(fields)
	} else {
		to.Array(3)
		to.Bulk(name)
	}
}

func (r *Result) replySeries(to *resp.Reply, series record) {
	fields := 2
	if r.q.Kind == Ranges {
		fields++
	}
	beginElement(to, series.key, fields)
	r.inPieces(series.body, to.Raw)
	r.Pause(recordWork)
}

// appendLabels appends those of the labels that the query asks for.
func (q *Query) appendLabels(to *resp.Reply, labels timeseries.Labels) {
	if q.withLabels {
		labels.Reply(to)
		return
	}
	timeseries.ReplyPairs(to, len(q.selected))
	for _, name := range q.selected {
		if to.Proto != 3 {
			to.Array(2)
		}
		to.Bulk(name)
		if value, ok := labels.Get(name); ok {
			to.Bulk(value)
		} else {
			to.Null()
		}
	}
}

// appendAggregators appends the field of a RESP3 reply that names the aggregators.
func (q *Query) appendAggregators(to *resp.Reply) {
	if to.Proto != 3 {
		return
	}
	beginList(to, "aggregators", len(q.ranges.Aggregators))
	for _, g := range q.ranges.Aggregators {
		to.BulkString(g.String())
	}
}

// beginList starts a map whose only value is an array of n elements.
func beginList(to *resp.Reply, name string, n int) {
	to.Map(1)
	to.BulkString(name)
	to.Array(n)
}

// appendLast appends the newest sample of a series, as TS.GET does. open may be nil.
func appendLast(to *resp.Reply, s timeseries.Series, open *timeseries.Sample) {
	switch last, ok := s.Last(); {
	case open != nil:
		timeseries.AppendSample(to, *open)
	case ok:
		timeseries.AppendSample(to, last)
	default:
		to.Array(0)
	}
}
