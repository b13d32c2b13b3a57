package labelquery

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"slices"
	"sync"

	"duva/cache/module"
	"duva/cache/timeseries"
	"duva/resp"
)

// MaxBytes limits the memory of a result.
const MaxBytes = 256 << 20

const (
	errTooLarge = "ERR TSDB: the result exceeds 256 MiB; use a narrower filter, a shorter range, AGGREGATION or COUNT"
	errNoMemory = "OOM command not allowed: the result needs more memory than the machine has left; " +
		"use a narrower filter, a shorter range, AGGREGATION or COUNT"
	errPartial = "ERR TSDB: the result from another node cannot be read: the nodes run different versions"
)

// Work, in the units of module.Pause.
const (
	recordWork   = 4 // storing or replying with a record, not counting its body
	valueWork    = 2 // encoding a timestamp or a value
	bytesPerWork = 256

	stepWork = module.SliceWork / 4 // between two pauses in a loop over rows
)

// Sizes of the chunks that hold records.
const (
	firstChunkBytes = 256
	chunkBytes      = 256 << 10
)

// recordBytes is the memory of a record during sorting, which counts toward MaxBytes.
const recordBytes = 72

// record is one series in a result. It is encoded as its three fields, each preceded by its length.
type record struct {
	key   []byte
	group []byte // the value of the GROUPBY label
	body  []byte // the reply after the key, or with GROUPBY the rows; see appendRows
}

// Result collects the series that match a query. After a failure, its methods do nothing, and its reply is the error.
type Result struct {
	Pause module.Pause // called regularly by the methods that may take long

	q      *Query
	chunks [][]byte // encoded records
	stored int      // records from Add
	bytes  int
	fault  string

	limit    int    // the bytes for which there is memory
	memory   Memory // raises the limit; may be nil
	reserved int64  // in memory

	body resp.Reply // of the record that is being added
	rows timeseries.Rows
}

// NewResult returns an empty result for a client that uses the given protocol version.
func NewResult(q *Query, proto int8, pause module.Pause) *Result {
	return &Result{Pause: pause, q: q, limit: MaxBytes, body: resp.Reply{Proto: proto}}
}

// Fail makes the result an error, unless it is one already.
func (r *Result) Fail(text string) {
	r.fault, r.chunks = cmp.Or(r.fault, text), nil
	r.Release()
}

// Fault returns the text of the error, or "".
func (r *Result) Fault() string { return r.fault }

// fits reports whether the result has room for more bytes, and otherwise makes it fail.
func (r *Result) fits(bytes int) bool {
	if r.bytes+bytes > MaxBytes {
		r.Fail(errTooLarge)
	} else if r.fault == "" && r.bytes+bytes > r.limit && !r.raiseLimit(r.bytes+bytes) {
		r.Fail(errNoMemory)
	}
	return r.fault == ""
}

// Match is a series that has passed a query's filters.
type Match interface {
	// Key returns the series' key, which must stay valid across pauses.
	Key() []byte

	// Series returns the series. It is valid until the next pause, unless it has been pinned.
	Series() timeseries.Series

	// Pin keeps the series as it is now until Add returns. Calling it again has no effect.
	Pin()

	// OpenBucket returns the sample that LATEST adds, or nil.
	OpenBucket() *timeseries.Sample
}

// Add adds a series.
func (r *Result) Add(m Match) {
	q := r.q
	r.body.Reset()
	switch labels := m.Series().Labels(); {
	case q.Kind == Keys:
	case q.Kind == Samples:
		q.appendLabels(&r.body, labels)
		appendLast(&r.body, m.Series(), r.openBucket(m))
	case q.groupBy != nil:
		if group, ok := labels.Get(q.groupBy); ok {
			group = bytes.Clone(group) // the scan may pause
			r.scan(m)
			r.appendRows()
			r.store(m.Key(), group)
		}
		return
	default:
		q.appendLabels(&r.body, labels)
		q.appendAggregators(&r.body)
		r.scan(m)
		r.replyRows(&r.body)
	}
	r.store(m.Key(), nil)
}

func (r *Result) openBucket(m Match) *timeseries.Sample {
	if !r.q.Latest() {
		return nil
	}
	return m.OpenBucket()
}

// scanners saves a short query from allocating a Scanner, which takes 30 KB.
var scanners = sync.Pool{New: func() any { return new(timeseries.Scanner) }}

// scan runs the range query on a series, and leaves its result in r.rows.
func (r *Result) scan(m Match) {
	scanner := scanners.Get().(*timeseries.Scanner)
	defer scanners.Put(scanner)
	r.rows.Reset()
	work := 0
	fault := scanner.Scan(&r.q.ranges, m.Series(), r.openBucket(m), &r.rows, func(done int) {
		if work += done; work < stepWork { // a short scan needs no view
			return
		}
		m.Pin()
		r.Pause(work)
		if work = 0; !r.fits(8 * (len(r.rows.Times) + len(r.rows.Values))) {
			scanner.Stop()
		}
	})
	if fault != "" {
		r.Fail(fault)
	}
	r.Pause(work)
}

// replyRows appends r.rows to a reply.
func (r *Result) replyRows(to *resp.Reply) {
	rows, from := &r.rows, to.Len()
	rowWork := valueWork * (1 + rows.Width)
	to.Array(rows.Len())
	for at, end := 0, 0; at < rows.Len() && r.fits(to.Len()-from); at = end {
		end = min(at+stepWork/rowWork, rows.Len())
		rows.ReplyElements(to, at, end)
		r.Pause((end - at) * rowWork)
	}
}

// store adds a record whose body is r.body.
func (r *Result) store(key, group []byte) {
	size := len(key) + len(group) + r.body.Len()
	if !r.fits(recordBytes + size) {
		return
	}
	r.stored++
	r.bytes += recordBytes + size
	size += 3 * binary.MaxVarintLen32
	last := len(r.chunks) - 1
	if last < 0 || cap(r.chunks[last])-len(r.chunks[last]) < size {
		r.chunks = append(r.chunks, make([]byte, 0, max(size, min(r.bytes, chunkBytes), firstChunkBytes)))
		last++
	}
	chunk := appendField(appendField(r.chunks[last], key), group)
	chunk = binary.AppendUvarint(chunk, uint64(r.body.Len()))
	r.body.Range(resp.Mark{}, r.body.Mark(), func(part []byte) {
		r.inPieces(part, func(piece []byte) { chunk = append(chunk, piece...) })
	})
	if r.fault == "" {
		r.chunks[last] = chunk
	}
	r.Pause(recordWork)
}

// inPieces passes b to write in pieces, and pauses after each.
func (r *Result) inPieces(b []byte, write func(piece []byte)) {
	for piece := range slices.Chunk(b, stepWork*bytesPerWork) {
		write(piece)
		r.Pause(len(piece) / bytesPerWork)
	}
}

func appendField(to, field []byte) []byte {
	return append(binary.AppendUvarint(to, uint64(len(field))), field...)
}

// cutField reverses appendField. It returns a nil field if from is malformed.
func cutField(from []byte) (field, rest []byte) {
	size, n := binary.Uvarint(from)
	if n <= 0 || size > uint64(len(from)-n) {
		return nil, nil
	}
	return from[n:][:size], from[n+int(size):]
}

// Partial encodes the series that have been added or merged, for Merge. It is only valid if there is no Fault.
func (r *Result) Partial() []byte {
	size := 0
	for _, chunk := range r.chunks {
		size += len(chunk)
	}
	partial := make([]byte, 0, size)
	for _, chunk := range r.chunks {
		r.inPieces(chunk, func(piece []byte) { partial = append(partial, piece...) })
	}
	return partial
}

// Merge adds the Partial of a result for the same query and protocol version. It retains partial.
func (r *Result) Merge(partial []byte) {
	if r.fits(len(partial)) {
		r.bytes += len(partial)
		r.chunks = append(r.chunks, slices.Clip(partial))
	}
}

// sorted returns the records in the order of the reply: by group, and then by key.
func (r *Result) sorted() []record {
	all := make([]record, 0, r.stored)
	for _, rest := range r.chunks {
		for len(rest) > 0 {
			var next record
			next.key, rest = cutField(rest)
			next.group, rest = cutField(rest)
			next.body, rest = cutField(rest)
			if next.body == nil || r.q.groupBy != nil && len(next.body)%rowBytes != 0 {
				r.Fail(errPartial)
				return nil
			}
			all = append(all, next)
			r.Pause(1)
		}
	}
	comparisons := 0
	slices.SortFunc(all, func(a, b record) int {
		if comparisons++; comparisons%stepWork == 0 {
			r.Pause(stepWork / 2)
		}
		if order := bytes.Compare(a.group, b.group); order != 0 {
			return order
		}
		return bytes.Compare(a.key, b.key)
	})
	return slices.CompactFunc(all, func(a, b record) bool { return bytes.Equal(a.key, b.key) })
}
