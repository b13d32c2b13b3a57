package search

import (
	"bytes"
	"encoding/binary"
	"math"

	"duva/persist/binreader"
)

// A partial result is sent between nodes in the following format. Integers are varints, and strings are
// length-prefixed.
//
//	partialFormat, error, total, index bytes, number of failed keys, one failed key, its reason, number of hits
//	each hit: key, bits of the distance, 1 if it is sortable, numeric sort key, string sort key, content
//
// This is followed by each hit's score as a float64, the survey counts, and the rows. For FT.PROFILE, the number
// of tested documents precedes the rows.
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
	if s.q.profiled {
		b = binary.AppendUvarint(b, uint64(r.tested))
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
	d := decoder{Rest: partial}
	if d.UpTo(math.MaxUint8) != partialFormat {
		s.Fail(errDamaged)
		return
	}
	const limit = 1 << 48 // small enough that sums do not overflow
	part := result{
		err:        Error(d.Prefixed()),
		total:      int(d.UpTo(limit)),
		indexBytes: int(d.UpTo(limit)),
		failed:     int(d.UpTo(limit)),
	}
	part.failure = failure{string(d.Prefixed()), string(d.Prefixed())}
	n := int(d.UpTo(uint64(min(s.q.keep(), len(partial)))))
	for part.hits = make([]hit, 0, n); len(part.hits) < n && !d.Bad; {
		part.hits = append(part.hits, d.hit(s.q.tabular))
	}
	for i := range part.hits {
		part.hits[i].score = d.float()
	}
	for i := 0; i < len(s.result.counts) && part.err == ""; i++ {
		part.counts = append(part.counts, int(d.UpTo(limit)))
	}
	if s.q.profiled {
		part.tested = int(d.UpTo(limit))
	}
	rows := d.Prefixed()
	if len(rows) > 0 {
		part.rows = [][]byte{rows}
	}
	if !d.Done() {
		s.Fail(errDamaged)
	}
	s.add(&part)
}

// decoder reads untrusted bytes. A failed read sets Bad, which is never cleared, so one check at the end is enough.
type decoder struct{ binreader.Cursor }

// hit reads one hit. If tabular is set, the content consists of cells (see rows.go), which table.fill validates later.
func (d *decoder) hit(tabular bool) hit {
	h := hit{
		key: d.Prefixed(), distance: math.Float32frombits(uint32(d.UpTo(math.MaxUint32))),
		sortable: d.UpTo(1) == 1, number: d.Uvarint(), text: d.Prefixed(), content: d.Prefixed(),
	}
	content := decoder{Rest: h.content}
	for ; len(content.Rest) > 0 && !tabular; h.values++ {
		content.Prefixed()
		content.Take(max(content.Uvarint(), 1) - 1)
	}
	if content.Bad {
		d.Fail()
	}
	return h
}
