package cuckoo

import (
	"errors"
	"fmt"

	"duva/cache/internal/sketch"
	"duva/cache/module"
)

// Type is the module type for cuckoo filters. In an RDB file, a filter consists of its numbers of layers, buckets,
// items and deletions, its bucket size, iterations and expansion. Each layer follows with its buckets and slots.
var Type = &module.Type{Name: "MBbloomCF", Version: dumpVersion, NewWorkspace: newWorkspace, Save: save, Load: load}

// dumpVersion is the first version with options. Older ones have only the first three numbers, and the slots.
const dumpVersion = 4

func save(w *module.Writer, value []byte) {
	var h header
	h.decode(value)
	for _, n := range [...]uint64{h.layers, h.buckets, h.items, h.deletions, h.bucketSize, h.iterations, h.expansion} {
		w.Uint(n)
	}
	for l := h.oldest(); l.start < len(value); l = h.newer(l) {
		w.Uint(l.buckets)
		w.Bytes(value[l.start:l.end])
	}
}

func load(dst []byte, r *module.Reader) ([]byte, error) {
	if r.Version > dumpVersion {
		return nil, fmt.Errorf("only versions up to %d can be read", dumpVersion)
	}
	h := header{layers: r.Uint(), buckets: r.Uint(), items: r.Uint(), bucketSize: 2, iterations: 20, expansion: 1}
	if r.Version == dumpVersion {
		h.deletions, h.bucketSize, h.iterations, h.expansion = r.Uint(), r.Uint(), r.Uint(), r.Uint()
	}
	length, err := h.check()
	if err != nil {
		return nil, err
	}
	var layers [][]byte
	for l := h.oldest(); l.start < length; l = h.newer(l) {
		matches := r.Version < dumpVersion || r.Uint() == l.buckets
		slots := r.Bytes()
		if !matches || len(slots) != l.end-l.start {
			return nil, errors.New("the size of a layer does not match the filter's parameters")
		}
		layers = append(layers, slots)
	}
	dst = h.appendTo(sketch.Grow(dst, length))
	for _, slots := range layers {
		dst = sketch.AppendField(r, dst, slots)
	}
	return dst, nil
}
