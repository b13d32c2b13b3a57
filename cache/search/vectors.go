package search

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"math"

	"duva/cache/vector"
)

// maxDim is the largest DIM of a vector field.
const maxDim = 32768

// single reports whether the field has at most one vector per document. If its path can match several, a search
// compares all of them.
func (f *field) single() bool { return f.typ == vectorField && (f.path == nil || f.path.IsStatic()) }

// sketched reports whether the field has a vector.Index.
func (f *field) sketched() bool { return f.single() && !f.short() }

// approximate reports whether a KNN query on a vector field may miss some of the nearest vectors.
func (f *field) approximate() bool { return f.algorithm != "FLAT" }

// copied reports whether records hold a copy of the field's vectors, as JSON has them only as text.
func (f *field) copied() bool { return f.path != nil && !f.short() }

// appendVector appends what a record holds of the only vector of a field. blob is its encoding in a hash.
func (f *field) appendVector(dst []byte, v []float32, blob []byte) []byte {
	switch {
	case len(v) == 0:
		return dst
	case f.short():
		return append(dst, 1)
	case f.copied():
		return appendComponents(dst, v)
	}
	return appendChecksum(dst, blob)
}

// scansBeforePartition is enough that a bulk load or an occasional search leaves an index as it is.
const scansBeforePartition = 500

func (f *field) newSketches() *vector.Index {
	spec := f.vector
	if spec.Detailed = true; f.approximate() {
		spec.PartitionFrom, spec.PartitionAfter = vector.SkipsFrom(effort(0, 0)), scansBeforePartition
	}
	return vector.NewIndex(spec)
}

func appendComponents(dst []byte, v []float32) []byte {
	for _, x := range v {
		dst = binary.LittleEndian.AppendUint32(dst, math.Float32bits(x))
	}
	return dst
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// appendChecksum appends what a record holds of a long vector in a hash. With it, a write to another field of the
// hash leaves the sketches alone. It has 64 bits, and is computed in hardware.
func appendChecksum(dst, blob []byte) []byte {
	dst = binary.LittleEndian.AppendUint32(dst, crc32.ChecksumIEEE(blob))
	return binary.LittleEndian.AppendUint32(dst, crc32.Checksum(blob, castagnoli))
}

// storedVector returns the bytes of a hash's vector, which are valid until the next call of the Source. It makes key
// the Source's open key. ok is false if the key no longer has a vector of the right size.
func (r *Reader) storedVector(key []byte, f *field) (blob []byte, ok bool) {
	r.Source.Open(key)
	blob, _, _ = r.Source.Field(f.identifier)
	return blob, len(blob) == f.vector.Dim*f.vector.Type.Size()
}

// loadVector implements vector.Loader for a sketched field. It fails if the hash has changed, which the index may not
// know yet while it catches up with a command that wrote several keys.
func (x *Index) loadVector(r *Reader, field int, doc uint32, dst []float32) bool {
	f, rec := &x.def.fields[field], x.document(doc).record
	data, _ := nthField(rec.fields(), field)
	if f.copied() {
		vector.Float32.Decode(dst, data)
	} else {
		var sum [8]byte
		blob, ok := r.storedVector(rec.key(), f)
		if !ok || !bytes.Equal(data, appendChecksum(sum[:0], blob)) {
			return false
		}
		f.vector.Type.Decode(dst, blob)
	}
	if f.vector.Metric == vector.Cosine {
		vector.Normalize(dst)
	}
	return true
}

// replaceVectors updates the sketches of a document whose record has just replaced old. The new vectors are in r.
func (x *Index) replaceVectors(r *Reader, doc uint32, old record) (work int) {
	before, after := old.fields(), x.document(doc).record.fields()
	for i, sketches := range x.vectors {
		var was, data []byte
		was, _, before = cutField(before)
		data, _, after = cutField(after)
		if sketches == nil || bytes.Equal(was, data) {
			continue
		}
		load := func(doc uint32, dst []float32) bool { return x.loadVector(r, i, doc, dst) }
		if len(data) == 0 {
			work += sketches.Delete(doc, load)
			continue
		}
		v := r.vectors[i]
		if x.def.fields[i].vector.Metric == vector.Cosine {
			vector.Normalize(v)
		}
		if x.backfilling {
			work += len(v) + sketches.Restore(doc, v, load)
		} else {
			work += len(v) + sketches.Set(doc, v, load)
		}
	}
	return work
}

// Backfill is like Update, for a key that predates the index. It is faster, but leaves work for [Index.Tidy].
func (x *Index) Backfill(r *Reader, key []byte) (work int) {
	x.backfilling = true
	work = x.Update(r, key)
	x.backfilling = false
	return work
}

// Tidy takes a step to speed up later vector searches, without changing any document. It returns the work done, which
// is 0 if there is nothing left to do.
func (x *Index) Tidy(r *Reader) (work int) {
	for i, sketches := range x.vectors {
		if sketches != nil && sketches.Untidy() {
			load := func(doc uint32, dst []float32) bool { return x.loadVector(r, i, doc, dst) }
			return lookupWork + sketches.Tidy(load)
		}
	}
	return 0
}
