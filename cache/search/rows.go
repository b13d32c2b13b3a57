package search

import (
	"encoding/binary"
	"fmt"
	"maps"
	"math"
	"slices"

	"duva/cache/search/aggregate"
)

// For FT.AGGREGATE and FT.HYBRID, a hit's content consists of one cell (a value without a name) per column of the
// request. A search that needs every match does not keep hits. Instead it appends encoded rows to byte slices called
// chunks:
//
//	row    1, or 0 if it has been retracted; key; the score if the request has withScores; content
//	cell   aggregate.Kind; for a Number its 8 bytes; text

// A chunk is full once it reaches chunkBytes. Because most searches have few rows, the first chunk is smaller, and
// grows on demand instead of being preallocated.
const (
	chunkBytes      = 64 << 10
	firstChunkBytes = 4 << 10
)

// rowBuffer holds the rows of one scan.
type rowBuffer struct {
	chunks [][]byte
	places map[uint32]*[placeDocs]rowPlace // where each matched doc's row is; paged by doc / placeDocs
	page   uint32                          // key in places of the most recently used page
	recent *[placeDocs]rowPlace            // places[page]
	spare  []*[placeDocs]rowPlace          // pages left over from earlier scans
}

const placeDocs = 256

// rowPlace is the location of a row. chunkBytes and maxResultBytes ensure that both numbers fit in 16 bits.
type rowPlace struct{ chunk, offset uint16 }

var errTooManyRows = Error(fmt.Sprintf(
	"ERR the keys and loaded fields of the matches have more than %d MiB: narrow the query, or load less",
	maxResultBytes>>20))

// rowQueue holds matches whose keys will be read in one batch. It is empty whenever a scan pauses or ends.
type rowQueue struct {
	docs []uint32
	keys [][]byte
}

// queuedCells is the number of cells at which the queue is flushed, counting at least two per row. A flush cannot be
// interrupted.
const queuedCells = 64

// queueRow loads a match's row, either immediately or in the next batch.
func (s *Search) queueRow(doc uint32, key []byte) {
	if s.recordSuffices(doc) || s.scan.index.large || s.q.withScores {
		s.addRow(doc, key)
		return
	}
	q := &s.queue
	q.docs, q.keys = append(q.docs, doc), append(q.keys, key)
	if len(q.docs)*max(len(s.q.columns), 2) >= queuedCells {
		s.loadQueue()
	}
}

// loadQueue loads the queued matches, or drops them after an error.
func (s *Search) loadQueue() {
	q := &s.queue
	s.scan.reader.Source.Expect(q.keys)
	for i := 0; i < len(q.docs) && s.result.err == ""; i++ {
		s.addRow(q.docs[i], q.keys[i])
	}
	q.docs, q.keys = q.docs[:0], q.keys[:0]
}

func (s *Search) recordSuffices(doc uint32) bool {
	return s.q.listsTags || s.q.fromRecords && s.scan.index.unaltered.has(doc)
}

// addRow loads a match and appends its row to the buffer.
func (s *Search) addRow(doc uint32, key []byte) {
	rb, h := &s.scan.rows, &s.row
	h.doc, h.key, h.content = doc, key, h.content[:0]
	if s.recordSuffices(doc) {
		s.loadRecord(h)
	} else {
		s.load(h)
	}
	switch n := len(rb.chunks); {
	case n == 0:
		rb.chunks, rb.places = [][]byte{nil}, map[uint32]*[placeDocs]rowPlace{}
	case len(rb.chunks[n-1]) >= chunkBytes, n == 1 && len(rb.chunks[0]) >= firstChunkBytes:
		rb.chunks = append(rb.chunks, make([]byte, 0, chunkBytes+chunkBytes/8))
	}
	last := len(rb.chunks) - 1
	if rb.recent == nil || rb.page != doc/placeDocs {
		rb.turnTo(doc / placeDocs)
	}
	rb.recent[doc%placeDocs] = rowPlace{uint16(last), uint16(len(rb.chunks[last]))}
	chunk := appendBytes(append(rb.chunks[last], 1), key)
	if s.q.withScores {
		chunk = appendFloat(chunk, h.score)
	}
	rb.chunks[last] = appendBytes(chunk, h.content)
	s.left -= visitWork
	s.scan.bytes += len(key)
	if s.scan.bytes+s.result.rowBytes > maxResultBytes {
		s.Fail(errTooManyRows)
	}
}

// turnTo makes the given page of places the current one, allocating it if necessary.
func (rb *rowBuffer) turnTo(page uint32) {
	rb.page, rb.recent = page, rb.places[page]
	switch n := len(rb.spare); {
	case rb.recent != nil:
		return
	case n > 0:
		rb.recent, rb.spare = rb.spare[n-1], rb.spare[:n-1]
	default:
		rb.recent = new([placeDocs]rowPlace)
	}
	rb.places[page] = rb.recent
}

// emptied returns an empty buffer for the next scan. The new buffer reuses rb's pages.
func (rb *rowBuffer) emptied() rowBuffer {
	return rowBuffer{spare: slices.AppendSeq(rb.spare, maps.Values(rb.places))}
}

// retract marks a matched document's row as invalid. It does nothing if the search has no rows.
func (rb *rowBuffer) retract(doc uint32) {
	if rb.places != nil {
		at := rb.places[doc/placeDocs][doc%placeDocs]
		rb.chunks[at.chunk][at.offset] = 0
	}
}

// addRows adds chunks of rows to the result.
func (s *Search) addRows(chunks [][]byte) {
	for _, chunk := range chunks {
		s.result.rowBytes += len(chunk)
	}
	s.result.rows = append(s.result.rows, chunks...)
	if s.result.rowBytes > maxResultBytes {
		s.Fail(errTooManyRows)
	}
}

// nextRow removes the next streamed row from the result, and reports whether there was one.
func (s *Search) nextRow(h *hit) bool {
	for r := &s.result; len(r.rows) > 0; {
		d := decoder{Rest: r.rows[0]}
		valid := d.UpTo(1) == 1
		h.key = d.Prefixed()
		if s.q.withScores {
			h.score = d.float()
		}
		h.content = d.Prefixed()
		r.rows[0] = d.Rest
		if len(d.Rest) == 0 {
			r.rows = r.rows[1:]
		}
		if d.Bad {
			s.Fail(errDamaged)
		} else if valid {
			return true
		}
	}
	return false
}

// loadCell implements loadColumn for a tabular request.
func (s *Search) loadCell(h *hit, c *column) error {
	var v aggregate.Value
	err := s.cell(&v, h.doc, c)
	s.left -= visitWork + len(s.scan.reader.value.JSON)/2
	if len(h.content)+len(v.Text) > maxResultBytes {
		return errTooLarge
	}
	h.addCell(&v)
	return err
}

func (h *hit) addCell(v *aggregate.Value) {
	h.content = append(h.content, byte(v.Kind))
	if v.Kind == aggregate.Number {
		h.content = appendFloat(h.content, v.Number)
	}
	h.content = appendBytes(h.content, v.Text)
}

// cell sets v, which must be Missing, to column c of the open key. Here and below, a Value is set field by field
// through a pointer, because returning one by value is slow.
func (s *Search) cell(v *aggregate.Value, doc uint32, c *column) (err error) {
	r, ok := s.scan.reader, true
	switch {
	case c.whole:
		v.Kind, v.Text = aggregate.List, r.namesAndValues()
	case c.distance != none:
		var d float32
		d, ok = s.distance(c.distance, doc)
		v.Kind, v.Number = aggregate.Number, float64(d)
	case r.ignores(c.declared):
		ok = false
	case c.allMatches:
		v.Kind = aggregate.Text
		v.Text, ok, err = r.all(&c.location)
	default:
		v.Text, ok, err = r.first(&c.location)
		v.Kind, v.Number = kindOf(v.Text, r.foundNumber(c))
		if v.Kind == aggregate.Number && c.formatsNumbers() && !s.q.loadsHash {
			v.Text = r.formatWhole(v.Text, v.Number)
		}
	}
	if !ok {
		*v = aggregate.Value{}
	}
	return err
}

// namesAndValues returns the names and values of the open hash, encoded as an aggregate.List. It stops once the result
// exceeds maxResultBytes.
func (r *Reader) namesAndValues() (list []byte) {
	r.Source.EachField(func(name, value []byte) bool {
		list = appendBytes(appendBytes(list, name), value)
		return len(list) <= maxResultBytes
	})
	return list
}

// kindOf classifies a value returned by Reader.first. Callers keep the original text of a number too, so that a loaded
// number loses no digits.
func kindOf(text []byte, numeric bool) (kind aggregate.Kind, number float64) {
	switch {
	case text == nil:
		return aggregate.Null, 0
	case numeric && len(text) == 0:
		return aggregate.Missing, 0
	case numeric:
		f, ok := parseNumber(text)
		if ok {
			return aggregate.Number, f
		}
	}
	return aggregate.Text, 0
}

// cell decodes the next cell into v, which must be Missing.
func (d *decoder) cell(v *aggregate.Value) {
	v.Kind = aggregate.Kind(d.UpTo(uint64(aggregate.List)))
	if v.Kind == aggregate.Number {
		v.Number = d.float()
	}
	text := d.Prefixed()
	if len(text) > 0 {
		v.Text = text
	}
}

func appendFloat(dst []byte, f float64) []byte {
	return binary.LittleEndian.AppendUint64(dst, math.Float64bits(f))
}

func (d *decoder) float() float64 {
	b := d.Take(8)
	if b == nil {
		return 0
	}
	return math.Float64frombits(binary.LittleEndian.Uint64(b))
}
