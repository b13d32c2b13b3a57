package tdigest

import (
	"math"

	"duva/cache/internal/sketch"
	"duva/cache/module"
)

const (
	headerBytes = 44

	defaultCompression = 100

	// maxCompression keeps a digest with as many centroids as its capacity below module.MaxBytes.
	maxCompression = 5_000_000

	// maxWeight keeps ranks within 64 bits.
	maxWeight = 1<<63 - 1<<20
)

// header is the first part of a value.
type header struct {
	compression      uint32
	merged, unmerged uint32 // lengths of the two lists
	compressions     uint64 // how often the lists have been merged
	weight           float64
	min, max         float64
}

func emptyHeader(compression uint32) header {
	return header{compression: compression, min: math.MaxFloat64, max: -math.MaxFloat64}
}

func (h *header) appendTo(b []byte) []byte {
	b = le.AppendUint32(le.AppendUint32(le.AppendUint32(b, h.compression), h.merged), h.unmerged)
	return appendFloat(appendFloat(appendFloat(le.AppendUint64(b, h.compressions), h.weight), h.min), h.max)
}

func (h *header) decode(b []byte) {
	_ = b[headerBytes-1]
	h.compression, h.merged, h.unmerged = le.Uint32(b), le.Uint32(b[4:]), le.Uint32(b[8:])
	h.compressions, h.weight, h.min, h.max = le.Uint64(b[12:]), float(b[20:]), float(b[28:]), float(b[36:])
}

// capacity is the number of centroids for which RedisBloom allocates memory.
func (h *header) capacity() int { return 6*int(h.compression) + 10 }

// maxUnmerged balances the work of keeping the unmerged values sorted against that of merging them. It is at least 32
// for all but the smallest digests, because merging fewer at a time costs accuracy.
func (h *header) maxUnmerged() int {
	return max(int(3*math.Sqrt(float64(h.compression))), min(3*int(h.compression), 32))
}

// length returns the length of the value without its spare room.
func (h *header) length() int { return headerBytes + centroidBytes*int(h.merged+h.unmerged) }

// work estimates the work of one pass over the centroids.
func (h *header) work() int64 { return int64(h.merged+h.unmerged) / centroidsPerWork }

// lists returns the centroids of a value.
func (h *header) lists(value []byte) (merged, unmerged centroids) {
	middle := headerBytes + centroidBytes*int(h.merged)
	return value[headerBytes:middle], value[middle:h.length()]
}

// compressed returns the centroids of a value as one list, which aliases either the value or *buffer.
func (h *header) compressed(value []byte, buffer *centroids, p pauser) centroids {
	merged, unmerged := h.lists(value)
	if len(unmerged) == 0 {
		return merged
	}
	*buffer = compress(*buffer, merged, unmerged, h.weight, h.compression, p)
	return *buffer
}

// workspace is the memory that commands reuse.
type workspace struct {
	values []float64
	before []float64 // see curve

	source, result, spare centroids
}

func newWorkspace() module.Workspace { return new(workspace) }

func (w *workspace) Held() int {
	return 8*(cap(w.values)+cap(w.before)) + cap(w.source) + cap(w.result) + cap(w.spare)
}

func workspaceOf(c *module.Call) *workspace { return c.Workspace(Type).(*workspace) }

// digest is a digest that a command has opened.
type digest struct {
	header
	v module.Value
}

// open opens the digest at a key, or replies with an error.
func (d *digest) open(c *module.Call, key int) (ok bool) {
	if d.v, ok = sketch.Existing(c, key, Type, errNoKey); ok {
		d.decode(d.v.At(0)) // only a large value is in pieces, and those are longer than a header
	}
	return ok
}

// builder combines lists of centroids into a digest.
type builder struct {
	header
	list centroids // the result so far
	w    *workspace
}

// add merges a list with the given weight into the result.
func (b *builder) add(c *module.Call, list centroids, weight float64) {
	if len(list) > 0 {
		b.weight += weight
		b.list = compress(b.w.spare, b.list, list, b.weight, b.compression, c)
		b.w.result, b.w.spare = b.list, b.w.result
		b.merged, b.compressions = uint32(b.list.len()), b.compressions+1
	}
}

// store replaces a value with the result.
func (b *builder) store(c *module.Call, v module.Value) {
	scratch := c.Scratch()
	*scratch = append(b.appendTo(sketch.Grow(*scratch, b.length())), b.list...)
	sketch.Store(v, *scratch)
}
