package search

import (
	"bytes"
	"encoding/binary"
	"math"
)

// A partial result is sent between nodes in the following format. Integers are varints, and strings are
// length-prefixed.
//
//	partialFormat, error, total, index bytes, number of failed keys, one failed key, its reason, number of hits
//	each hit: key, bits of the distance, 1 if it is sortable, numeric sort key, string sort key, content
//
// This is followed by each hit's score as a float64, the survey counts, and the rows.
const partialFormat = 1

const errDamaged Error = "ERR another node has sent a damaged result, or one of a later release; try again when all nodes run the same release"

// Partial returns the result so far, for [Search.Merge].
func (s *Search) Partial() []byte {
	s.loadPostponed()
	r, size := &s.result, 64+s.result.rowBytes
	for i := range r.hits {
		size += r.hits[i].size() + 32
	}
	b := appendBytes(append(make([]byte, 0, size), partialFormat), []byte(r.err))
	for _, n := range [...]int{r.total, r.indexBytes, r.failed} {
		b = binary.AppendUvarint(b, uint64(n))
	}
	b = appendBytes(appendBytes(b, []byte(r.failure.key)), []byte(r.failure.reason))
	b = binary.AppendUvarint(b, uint64(len(r.hits)))
	for i := range r.hits {
		h, sortable := &r.hits[i], byte(0)
		if h.sortable {
			sortable = 1
		}
		b = append(binary.AppendUvarint(appendBytes(b, h.key), uint64(math.Float32bits(h.distance))), sortable)
		b = appendBytes(appendBytes(binary.AppendUvarint(b, h.number), h.text), h.content)
	}
	for i := range r.hits {
		b = appendFloat(b, r.hits[i].score)
	}
	for _, n := range r.counts {
		b = binary.AppendUvarint(b, uint64(n))
	}
	b = binary.AppendUvarint(b, uint64(r.rowBytes))
	for _, chunk := range r.rows {
		b = append(b, chunk...)
	}
	return b
}

// Merge adds a partial result of the same command from other shards. It does not retain partial. If partial is corrupt
// or contains an error, the search fails.
func (s *Search) Merge(partial []byte) { s.adopt(bytes.Clone(partial)) }

// adopt is like Merge, but retains partial, which must not be modified afterwards.
func (s *Search) adopt(partial []byte) {
	d := decoder{rest: partial}
	if d.number(math.MaxUint8) != partialFormat {
		s.Fail(errDamaged)
		return
	}
	const limit = 1 << 48 // small enough that sums do not overflow
	part := result{
		err:        Error(d.bytes()),
		total:      int(d.number(limit)),
		indexBytes: int(d.number(limit)),
		failed:     int(d.number(limit)),
	}
	part.failure = failure{string(d.bytes()), string(d.bytes())}
	n := int(d.number(uint64(min(s.q.keep(), len(partial)))))
	for part.hits = make([]hit, 0, n); len(part.hits) < n && !d.damaged; {
		part.hits = append(part.hits, d.hit(s.q.tabular))
	}
	for i := range part.hits {
		part.hits[i].score = d.float()
	}
	for i := 0; i < len(s.result.counts) && part.err == ""; i++ {
		part.counts = append(part.counts, int(d.number(limit)))
	}
	rows := d.bytes()
	if len(rows) > 0 {
		part.rows = [][]byte{rows}
	}
	if d.damaged || len(d.rest) > 0 {
		s.Fail(errDamaged)
	}
	s.add(&part)
}

// decoder reads untrusted bytes. A failed read sets damaged, which is never cleared, so one check at the end is enough.
type decoder struct {
	rest    []byte
	damaged bool
}

func (d *decoder) number(limit uint64) uint64 {
	n, size := binary.Uvarint(d.rest)
	if size <= 0 || n > limit {
		d.rest, d.damaged = nil, true
		return 0
	}
	d.rest = d.rest[size:]
	return n
}

func (d *decoder) take(n uint64) (b []byte) {
	if n > uint64(len(d.rest)) {
		d.rest, d.damaged = nil, true
		return nil
	}
	b, d.rest = d.rest[:n], d.rest[n:]
	return b
}

func (d *decoder) bytes() []byte { return d.take(d.number(math.MaxUint64)) }

// hit reads one hit. If tabular is set, the content consists of cells (see rows.go), which table.fill validates later.
func (d *decoder) hit(tabular bool) hit {
	h := hit{
		key: d.bytes(), distance: math.Float32frombits(uint32(d.number(math.MaxUint32))),
		sortable: d.number(1) == 1, number: d.number(math.MaxUint64), text: d.bytes(), content: d.bytes(),
	}
	content := decoder{rest: h.content}
	for ; len(content.rest) > 0 && !tabular; h.values++ {
		content.bytes()
		content.take(max(content.number(math.MaxUint64), 1) - 1)
	}
	d.damaged = d.damaged || content.damaged
	return h
}
