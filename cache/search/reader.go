package search

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"

	"duva/cache/json/jsondoc"
)

// Source is a view of the keyspace at one point in time. It hides keys and fields that have expired by then. The bytes
// that it returns are valid until the next call.
type Source interface {
	// Open looks up a key and makes it the open key, on which the other methods operate.
	Open(key []byte) Value
	// Expect announces keys of one index that will be opened soon, so that their memory can be prefetched together.
	Expect(keys [][]byte)
	// ExpectWhole is like Expect, for values that will be read from end to end.
	ExpectWhole(keys [][]byte)
	// Field returns a hash field's value and its expiration time, which is 0 if it has none.
	Field(name []byte) (value []byte, deadline int64, ok bool)
	// EachField visits the fields of a hash until visit returns false.
	EachField(visit func(name, value []byte) bool)
	// Touch records that a client has used the key.
	Touch()
}

// Value describes the value of a key.
type Value struct {
	KeyHash  uint64 // set even if the key does not exist
	Type     KeyType
	Fields   int    // number of fields in a hash
	Deadline int64  // expiration time, or 0 if there is none
	JSON     []byte // the document as compact JSON; valid until the keyspace changes
}

// Reader converts the values in a Source to records. It holds the scratch memory for doing so, and all the indexes of
// one goroutine share it.
type Reader struct {
	Source Source

	value Value // the open key's value
	json  jsondoc.Workspace
	kind  jsondoc.Kind // kind of the last JSON value that Reader.first returned

	noFallback bool // Reader.find does not try fallback paths

	record    []byte
	chinese   bool        // the record is for a Chinese index
	unaltered bool        // see Index.unaltered
	vectors   [][]float32 // by field; empty if the document has none
	timer     int64       // earliest expiration time of the key and its indexed fields, or 0

	// idle is a finished search of sketches, or nil. Reusing it saves its memory, and preparing a query for each shard.
	idle *nearest

	data, tag, stem    []byte
	digits             []byte    // the result of formatWhole
	components         []float32 // a vector that is being checked or measured
	oldWords, newWords []posting
	oldKeys, newKeys   []uint64
}

// keptScratch limits the memory that a Reader keeps after a large document.
const keptScratch = 1 << 20

func (r *Reader) open(key []byte) {
	if cap(r.record)+8*cap(r.oldKeys)+16*(cap(r.oldWords)+cap(r.newWords))+r.json.Held() > keptScratch {
		*r = Reader{Source: r.Source}
	}
	r.value = r.Source.Open(key)
}

// read builds the record for the open key. After an error, the record contains only the key.
//
// If values at fallback paths make the record too long, it is built again without them; see errBadFallback.
func (r *Reader) read(d *Definition, key []byte) error {
	err := r.readFields(d, key)
	if errors.Is(err, errTooLong) && slices.ContainsFunc(d.fields, func(f field) bool { return f.fallback != nil }) {
		r.noFallback = true
		err = r.readFields(d, key)
		r.noFallback = false
	}
	return err
}

func (r *Reader) readFields(d *Definition, key []byte) error {
	r.record, r.timer = appendBytes(r.record[:0], key), r.value.Deadline
	for len(r.vectors) < len(d.fields) {
		r.vectors = append(r.vectors, nil)
	}
	head := len(r.record)
	r.unaltered, r.chinese = d.on == Hash, d.isChinese()
	for i := range d.fields {
		f := &d.fields[i]
		r.data, r.vectors[i] = r.data[:0], r.vectors[i][:0]
		read := r.readHashField
		if f.path != nil {
			read = r.readJSONField
		}
		present, err := read(f, &r.vectors[i])
		if errors.Is(err, errBadFallback) {
			present = false
		} else if err != nil {
			r.record = r.record[:head]
			return fmt.Errorf("field %s: %w", quoted(f.name), err)
		}
		r.record = appendField(r.record, r.data, present)
	}
	r.record = d.appendLength(r.record)
	return nil
}

var (
	errNotNumber = errors.New("the value is not a number")
	errNested    = errors.New("the value is an object or a nested array")
	errNotVector = errors.New("the value is not an array of numbers")
	errTooLong   = fmt.Errorf("the indexed values of the key have more than %d MiB", maxRecordBytes>>20)
)

// errBadFallback means that the value at a field's fallback path cannot be indexed. Both the index and queries treat
// the field as missing. Version 1.0.0 ignores that path, so any failure would break an existing index on upgrade.
var errBadFallback = errors.New("the value at the fallback path is invalid")

func (r *Reader) readHashField(f *field, v *[]float32) (present bool, err error) {
	value, deadline, ok := r.Source.Field(f.identifier)
	if !ok {
		return false, nil
	}
	if deadline != 0 && (r.timer == 0 || deadline < r.timer) {
		r.timer = deadline
	}
	switch {
	case len(value) == 0 && f.typ != tagField && f.typ != textField: // client libraries write "" for no value
		return false, nil
	case f.typ == vectorField:
		*v, err = f.vector.Decode(*v, value)
		r.data = f.appendVector(r.data, *v, value)
		return true, err
	}
	err = r.add(f, value)
	if f.typ == tagField {
		tag, _ := cutBytes(r.data)
		r.unaltered = r.unaltered && bytes.Equal(tag, value)
	}
	return true, err
}

// add appends the terms of value to r.data.
func (r *Reader) add(f *field, value []byte) (err error) {
	if len(r.record)+len(r.data)+len(value) > maxRecordBytes {
		return errTooLong
	}
	switch f.typ {
	case textField:
		if r.chinese {
			r.tag = appendWords(r.tag[:0], value)
			r.data = appendChinese(r.data, r.tag)
		} else {
			r.data = appendWords(r.data, value)
		}
	case numericField:
		number, ok := parseNumber(value)
		if !ok {
			return errNotNumber
		}
		r.data = binary.LittleEndian.AppendUint64(r.data, numberKey(number))
	case geoField:
		r.data, err = appendPlace(r.data, value)
		return err
	case tagField:
		for more := true; more; {
			tag := value
			if more = f.separator != ""; more {
				tag, value, more = bytes.Cut(value, []byte{f.separator[0]})
				tag = bytes.Trim(tag, " \t\r\n")
			}
			r.tag = f.appendTag(r.tag[:0], tag)
			r.data = appendBytes(r.data, r.tag)
		}
	}
	return nil
}

// find returns the matches of a location in the open document, and reports whether it used the fallback path.
func (r *Reader) find(l *location) (matches []jsondoc.Match, usedFallback bool, err error) {
	if r.value.Type != JSON {
		return nil, false, nil
	}
	r.json.Begin(len(r.value.JSON))
	matches, err = r.json.Find(l.path, r.value.JSON)
	if len(matches) > 0 || err != nil || l.fallback == nil || r.noFallback {
		return matches, false, err
	}
	matches, err = r.json.Find(l.fallback, r.value.JSON)
	return matches, true, err
}

// readJSONField reads every match of the field's path.
func (r *Reader) readJSONField(f *field, v *[]float32) (present bool, err error) {
	matches, usedFallback, err := r.find(&f.location)
	if err == nil {
		present, err = r.addMatches(f, matches, v)
	}
	if err != nil && usedFallback {
		return false, errBadFallback
	}
	return present, err
}

// ignores reports whether a query must treat a field of the open key as missing; see errBadFallback. f may be nil.
func (r *Reader) ignores(f *field) bool {
	if f == nil || f.fallback == nil {
		return false
	}
	r.record, r.data, r.components = r.record[:0], r.data[:0], r.components[:0]
	_, err := r.readJSONField(f, &r.components)
	return errors.Is(err, errBadFallback)
}

// addMatches adds the values of a JSON field. It skips nulls, and flattens arrays other than vectors by one level.
func (r *Reader) addMatches(f *field, matches []jsondoc.Match, v *[]float32) (present bool, err error) {
	for i := 0; i < len(matches) && err == nil; i++ {
		value := matches[i].In(r.value.JSON)
		switch {
		case value.Kind() == jsondoc.Null:
			continue
		case f.single():
			err = r.readJSONVector(f, value, v)
			r.data = f.appendVector(r.data, *v, nil)
			return len(*v) > 0, err
		case f.typ == vectorField:
			err = r.addJSONVector(f, value, v)
		case value.Kind() == jsondoc.Array:
			for c := r.json.Children(value); err == nil && c.Next(); {
				err = r.addJSON(f, c.Value())
			}
		default:
			err = r.addJSON(f, value)
		}
		present = true
	}
	return present, err
}

func (r *Reader) addJSON(f *field, value jsondoc.Value) error {
	switch value.Kind() {
	case jsondoc.Null:
		return nil
	case jsondoc.Array, jsondoc.Object:
		return errNested
	case jsondoc.String:
		if f.typ == numericField {
			return errNotNumber
		}
		return r.add(f, r.json.Text(value))
	}
	return r.add(f, value)
}

// addJSONVector appends a vector to r.data, for a field that can have several. v is scratch memory.
func (r *Reader) addJSONVector(f *field, value jsondoc.Value, v *[]float32) error {
	if len(r.record)+len(r.data)+4*f.vector.Dim > maxRecordBytes {
		return errTooLong
	}
	*v = (*v)[:0]
	err := r.readJSONVector(f, value, v)
	r.data = appendComponents(r.data, *v)
	return err
}

// readJSONVector appends a vector's components to v, which must be empty. An empty array counts as no vector.
func (r *Reader) readJSONVector(f *field, value jsondoc.Value, v *[]float32) error {
	if value.Kind() != jsondoc.Array {
		return errNotVector
	}
	for c := r.json.Children(value); c.Next(); {
		if c.Value().Kind() != jsondoc.Number {
			return errNotVector
		}
		if len(*v) == f.vector.Dim {
			return fmt.Errorf("the vector has more than %d components", f.vector.Dim)
		}
		x := c.Value().Float()
		if math.Abs(x) > math.MaxFloat32 {
			x = math.Inf(1) // rejected by Check below
		}
		*v = append(*v, float32(x))
	}
	if len(*v) == 0 {
		return nil
	}
	return f.vector.Check(*v)
}

// first returns the first value at l in the open key, formatted for clients, and reports whether there is one. A JSON
// null is returned as nil. The value is valid until the next call.
func (r *Reader) first(l *location) (value []byte, ok bool, err error) {
	if l.path == nil {
		if value, _, ok = r.Source.Field(l.identifier); value == nil {
			value = []byte{}
		}
		return value, ok, nil
	}
	matches, _, err := r.find(l)
	if len(matches) == 0 {
		return nil, false, err
	}
	v := matches[0].In(r.value.JSON)
	r.kind = v.Kind()
	switch {
	case v.Kind() == jsondoc.Null:
		return nil, true, nil
	case v.Kind() == jsondoc.Boolean && v.IsTrue():
		return []byte("1"), true, nil
	case v.Kind() == jsondoc.Boolean:
		return []byte("0"), true, nil
	case v.Kind() == jsondoc.String && v.IsEmpty():
		return []byte{}, true, nil
	case v.Kind() == jsondoc.String:
		return r.json.Text(v), true, nil
	default:
		return v, true, nil
	}
}

// foundNumber reports whether the value that Reader.first has just returned for column c counts as a number.
func (r *Reader) foundNumber(c *column) bool {
	return c.numeric || c.path != nil && r.kind == jsondoc.Number
}

// formatWhole formats a whole number as an integer, as Redis does: 1999.0 becomes 1999. text is the stored form of f.
// It is returned unchanged if it has a fraction or does not fit an int64. The result is valid until the next call.
func (r *Reader) formatWhole(text []byte, f float64) []byte {
	if f != math.Trunc(f) || math.Abs(f) >= 1<<63 {
		return text
	}
	n, ok := parseWhole(text) // f may be rounded, so use the stored digits
	if !ok {
		return text
	}
	r.digits = strconv.AppendInt(r.digits[:0], n, 10)
	return r.digits
}

// parseWhole returns the exact value of a decimal number, or false if it has a fraction. The number must be valid and
// within the range of an int64.
func parseWhole(text []byte) (n int64, ok bool) {
	mantissa, exponent := bytes.TrimLeft(text, "+-"), int64(0)
	if i := bytes.IndexAny(mantissa, "eE"); i >= 0 {
		exponent, _ = strconv.ParseInt(string(mantissa[i+1:]), 10, 32) // saturates if out of range
		mantissa = mantissa[:i]
	}
	integer, _, _ := bytes.Cut(mantissa, []byte("."))
	places := int64(len(integer)) + exponent // digits left before the decimal point
	for _, c := range mantissa {
		switch {
		case c == '.':
		case places > 0:
			n = 10*n + int64(c-'0')
			places--
		case c != '0':
			return 0, false
		}
	}
	for ; places > 0 && n != 0; places-- {
		n *= 10
	}
	if text[0] == '-' {
		n = -n
	}
	return n, true
}

// all returns a JSON array of all the matches at l. In dialect 3 and later, replies contain this array instead of the
// first match.
func (r *Reader) all(l *location) (value []byte, ok bool, err error) {
	matches, _, err := r.find(l)
	value = append(value, '[')
	for _, m := range matches {
		value = append(append(value, m.In(r.value.JSON)...), ',')
		if len(value) > maxResultBytes {
			return nil, false, errTooLarge
		}
	}
	value[len(value)-1] = ']'
	return value, len(matches) > 0, err
}
