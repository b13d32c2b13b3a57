package labelquery

import (
	"bytes"
	"encoding/binary"
	"math"
	"math/bits"
	"slices"

	"duva/cache/timeseries"
	"duva/resp"
)

// rowBytes is the size of a timestamp and a value in the body of a record.
const rowBytes = 16

// appendRows encodes r.rows, which have one value each, into r.body.
func (r *Result) appendRows() {
	var memory [64 * rowBytes]byte
	for at := 0; at < r.rows.Len() && r.fault == ""; {
		encoded := memory[:0]
		for ; at < r.rows.Len() && len(encoded) < len(memory); at++ {
			encoded = binary.LittleEndian.AppendUint64(encoded, uint64(r.rows.Times[at]))
			encoded = binary.LittleEndian.AppendUint64(encoded, math.Float64bits(r.rows.Values[at]))
		}
		r.body.Raw(encoded)
		r.Pause(len(encoded) / bytesPerWork)
	}
}

// replyGroups appends the reply to a query with GROUPBY. all is sorted.
func (r *Result) replyGroups(to *resp.Reply, all []record) {
	var groups [][]record
	for start, end := 0, 0; start < len(all); start = end {
		for end < len(all) && bytes.Equal(all[end].group, all[start].group) {
			end++
		}
		groups = append(groups, all[start:end])
	}
	timeseries.ReplyPairs(to, len(groups))
	from := to.Len()
	for _, group := range groups {
		r.bytes = to.Len() - from // the limit now applies to the reply, which is longer than the rows
		r.describeGroup(to, group)
		r.reduce(group)
		if r.replyRows(to); r.fault != "" {
			return
		}
	}
}

// describeGroup appends the part of a group's reply that precedes its samples.
func (r *Result) describeGroup(to *resp.Reply, group []record) {
	q, value := r.q, group[0].group
	beginElement(to, slices.Concat(q.groupBy, []byte("="), value), 4)
	labels := timeseries.Labels(nil).With(q.groupBy, value)
	if to.Proto != 3 {
		if q.withLabels || q.selected != nil {
			keys := make([][]byte, len(group))
			for i := range group {
				keys[i] = group[i].key
			}
			labels = labels.With([]byte("__reducer__"), []byte(q.reducer.String()))
			labels = labels.With([]byte("__source__"), bytes.Join(keys, []byte(",")))
		}
		q.appendLabels(to, labels)
		r.Pause(len(group))
		return
	}
	q.appendLabels(to, labels)
	beginList(to, "reducers", 1)
	to.BulkString(q.reducer.String())
	beginList(to, "sources", len(group))
	for _, series := range group {
		to.Bulk(series.key)
		r.Pause(1)
	}
}

// cursor is the unread part of a series in a group.
type cursor struct {
	order  int64 // the next row's timestamp, negated in a reverse query
	series int   // the position in the group
}

func (a cursor) before(b cursor) bool {
	return a.order < b.order || a.order == b.order && a.series < b.series
}

// reduce merges the rows of a group's series into r.rows, and consumes their bodies. It uses a heap of cursors, so its
// memory does not grow with the number of rows.
func (r *Result) reduce(group []record) {
	sign := int64(1)
	if r.q.ranges.Reverse {
		sign = -1
	}
	nextOrder := func(series int) int64 { return sign * int64(binary.LittleEndian.Uint64(group[series].body)) }
	heap := make([]cursor, 0, len(group))
	for i := range group {
		if len(group[i].body) > 0 {
			heap = append(heap, cursor{nextOrder(i), i})
		}
	}
	for i := len(heap)/2 - 1; i >= 0; i-- {
		sink(heap, i)
	}
	rows, rowWork := &r.rows, 1+bits.Len(uint(len(heap)))/4
	rows.Reset()
	rows.Width = 1
	for count := r.q.ranges.Count; len(heap) > 0 && (count == 0 || int64(rows.Len()) < count); {
		var values timeseries.Accumulator
		order, numbers := heap[0].order, false
		for len(heap) > 0 && heap[0].order == order {
			series := &group[heap[0].series]
			value := math.Float64frombits(binary.LittleEndian.Uint64(series.body[8:]))
			values.Add(value)
			numbers = numbers || !math.IsNaN(value)
			if series.body = series.body[rowBytes:]; len(series.body) > 0 {
				heap[0].order = nextOrder(heap[0].series)
			} else {
				heap[0], heap = heap[len(heap)-1], heap[:len(heap)-1]
			}
			sink(heap, 0)
			r.Pause(rowWork)
		}
		value := values.Result(r.q.reducer)
		if !numbers && r.q.reducer == timeseries.Sum { // unlike the sum of an empty bucket
			value = math.NaN()
		}
		rows.Times, rows.Values = append(rows.Times, sign*order), append(rows.Values, value)
	}
}

// sink moves a cursor down to its place in a binary min-heap.
func sink(heap []cursor, i int) {
	for child := 2*i + 1; child < len(heap); i, child = child, 2*child+1 {
		if child+1 < len(heap) && heap[child+1].before(heap[child]) {
			child++
		}
		if !heap[child].before(heap[i]) {
			return
		}
		heap[i], heap[child] = heap[child], heap[i]
	}
}
