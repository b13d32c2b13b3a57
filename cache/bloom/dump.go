package bloom

import (
	"errors"
	"fmt"
	"slices"

	"duva/cache/module"
)

// Type is the module type for Bloom filters. In an RDB file, a filter consists of its item count, layer count, options
// and expansion. Each layer follows with its capacity, rate, hashes, bits per item, bits, power, bit array and item
// count.
var Type = &module.Type{Name: "MBbloom--", Version: dumpVersion, Save: save, Load: load}

const dumpVersion = 4

func save(w *module.Writer, value []byte) {
	var layers []layer
	var items uint64
	for at := headerBytes; at < len(value); {
		l := decodeLayer(value[at:], at)
		layers, items, at = append(layers, l), items+l.items, l.end()
	}
	h := decodeHeader(value)
	w.Uint(items)
	w.Uint(uint64(len(layers)))
	w.Uint(uint64(h.options))
	w.Uint(uint64(h.expansion))
	for _, l := range layers {
		w.Uint(l.capacity)
		w.Double(l.rate)
		w.Uint(uint64(l.hashes))
		w.Double(l.bitsPerItem)
		w.Uint(l.bits)
		w.Uint(uint64(l.power))
		w.Bytes(value[l.start():l.end()])
		w.Uint(l.items)
	}
}

func load(dst []byte, r *module.Reader) ([]byte, error) {
	if r.Version != dumpVersion {
		return nil, fmt.Errorf("only version %d can be read", dumpVersion)
	}
	items, count := r.Uint(), r.Uint()
	h := header{options: narrow[uint32](r.Uint()), expansion: narrow[uint32](r.Uint())}
	if count > maxLayers {
		return nil, errLayers
	}
	layers, bits := make([]layer, count), make([][]byte, count)
	for i := range layers {
		l := &layers[i]
		l.capacity, l.rate, l.hashes, l.bitsPerItem = r.Uint(), r.Double(), narrow[uint32](r.Uint()), r.Double()
		l.bits, l.power, bits[i], l.items = r.Uint(), narrow[uint8](r.Uint()), r.Bytes(), r.Uint()
		l.bytes = uint64(len(bits[i]))
	}
	if err := layOut(h, layers, items); err != nil {
		return nil, err
	}
	dst = h.appendTo(slices.Grow(dst, layers[count-1].end()))
	for i := range layers {
		dst = append(layers[i].appendTo(dst), bits[i]...)
	}
	return dst, nil
}

// narrow converts n to a smaller type. A value that does not fit becomes the type's maximum, which is invalid for every
// field.
func narrow[T uint8 | uint32](n uint64) T { return T(min(n, uint64(^T(0)))) }

var errLayers = fmt.Errorf("a filter must have 1 to %d layers", maxLayers)

// layOut validates an untrusted filter description, and sets the offsets of its layers.
func layOut(h header, layers []layer, items uint64) error {
	switch {
	case len(layers) == 0 || len(layers) > maxLayers:
		return errLayers
	case h.options&^(optionUnrounded|optionNonScaling) != optionHash64:
		return errors.New(
			"the filter has unknown options, or the hash function of RedisBloom 1; create it again from its items")
	case h.expansion > maxExpansion || h.expansion == 0 && h.scales():
		return errors.New("the filter has an impossible expansion")
	}
	at := headerBytes
	for i := range layers {
		l := &layers[i]
		if err := l.check(); err != nil {
			return err
		}
		if l.at = at; l.end() > module.MaxBytes {
			return errTooLarge
		}
		at, items = l.end(), items-l.items
	}
	if items != 0 {
		return errors.New("the items of the layers do not sum to those of the filter")
	}
	return nil
}
