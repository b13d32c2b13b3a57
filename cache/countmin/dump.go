package countmin

import (
	"errors"
	"math"

	"duva/cache/internal/sketch"
	"duva/cache/module"
)

// Type is the module type for count-min sketches. In an RDB file, a sketch consists of its width, depth, total and
// counters.
var Type = &module.Type{Name: "CMSk-TYPE", Save: save, Load: load}

func save(w *module.Writer, value []byte) {
	h := decodeHeader(value)
	w.Uint(uint64(h.width))
	w.Uint(uint64(h.depth))
	w.Uint(uint64(h.total))
	w.Bytes(value[headerBytes:])
}

func load(dst []byte, r *module.Reader) ([]byte, error) {
	if r.Version != 0 {
		return nil, errors.New("only version 0 can be read")
	}
	s, ok := shapeOf(r.Uint(), r.Uint())
	h, counters := header{s, int64(min(r.Uint(), math.MaxInt64))}, r.Bytes()
	switch {
	case !ok:
		return nil, errors.New("the sketch is empty, or larger than 512 MiB")
	case headerBytes+len(counters) != s.length():
		return nil, errors.New("the counters do not match the width and depth")
	}
	return sketch.AppendField(r, h.appendTo(sketch.Grow(dst, s.length())), counters), nil
}
