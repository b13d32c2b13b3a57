package bloom

import (
	"errors"
	"iter"

	"duva/cache/internal/murmur"
	"duva/cache/module"
)

// The errors for a filter that cannot accept another item.
var (
	errFull     = errors.New("non scaling filter is full")
	errTooLarge = errors.New(
		"the filter would be larger than 512 MiB; spread its items over several keys, or allow a higher error rate")
	errExhausted = errors.New(
		"the filter cannot add a layer with a lower error rate; reserve a new one with a larger capacity or expansion")
)

// IsFull reports whether an error reply says that a filter cannot grow, for a reason that applies in RedisBloom too.
func IsFull(reply string) bool {
	return reply == "ERR "+errFull.Error() || reply == "ERR "+errExhausted.Error()
}

// header is the first part of a filter's value.
type header struct {
	options   uint32
	expansion uint32 // ratio of each layer's capacity to the previous layer's
}

const headerBytes = 8

// The option flags, with the values that they have in RDB files.
const (
	optionUnrounded  = 1 // sizes are not rounded to a power of two; has no effect in Duva
	optionHash64     = 4 // always set; RedisBloom 1 used a different hash function
	optionNonScaling = 8
)

func (h header) scales() bool { return h.options&optionNonScaling == 0 }

func (h header) appendTo(b []byte) []byte {
	return le.AppendUint32(le.AppendUint32(b, h.options), h.expansion)
}

func decodeHeader(b []byte) header { return header{le.Uint32(b), le.Uint32(b[4:])} }

// next returns the layer to add to a filter, given its last layer and its number of layers.
func (h header) next(last layer, layers int) (layer, error) {
	switch {
	case !h.scales():
		return layer{}, errFull
	case last.rate/2 == 0 || layers >= maxLayers:
		return layer{}, errExhausted
	}
	l, ok := newLayer(last.capacity*uint64(h.expansion), last.rate/2, layers)
	if l.at = last.end(); !ok || l.end() > module.MaxBytes {
		return layer{}, errTooLarge
	}
	return l, nil
}

// probe holds an item's two hashes. The item's i-th bit in a layer is (first + i·step) mod bits.
type probe struct{ first, step uint64 }

func probeOf(item []byte) probe {
	first := murmur.Sum64(item, 0xc6a4a7935bd1e995)
	return probe{first, murmur.Sum64(item, first)}
}

// filter is a Bloom filter stored in a module value. If the value does not exist, it has no header and no layers.
type filter struct{ module.Value }

// create writes an empty filter. The layers' offsets must already be set.
func (f filter) create(h header, layers ...layer) {
	var b [headerBytes]byte
	f.Extend(layers[len(layers)-1].end())
	module.WriteAt(f.Value, h.appendTo(b[:0]), 0)
	for i := range layers {
		f.describe(&layers[i])
	}
}

func (f filter) header() header {
	var b [headerBytes]byte
	module.ReadAt(f.Value, b[:], 0)
	return decodeHeader(b[:])
}

// layers yields the layers, the oldest first.
func (f filter) layers() iter.Seq[layer] {
	return func(yield func(layer) bool) {
		for at, length := headerBytes, f.Len(); at < length; {
			var joined [layerBytes]byte
			b := f.At(at)
			if len(b) < layerBytes {
				b = joined[:]
				module.ReadAt(f.Value, b, at)
			}
			l := decodeLayer(b, at)
			if !yield(l) {
				return
			}
			at = l.end()
		}
	}
}

// describe writes l's description into the value.
func (f filter) describe(l *layer) {
	var b [layerBytes]byte
	module.WriteAt(f.Value, l.appendTo(b[:0]), l.at)
}

// summary holds totals over a filter's layers.
type summary struct {
	layers          int
	items, capacity uint64
	last            layer
}

func (f filter) summary() (s summary) {
	for l := range f.layers() {
		s.layers++
		s.items += l.items
		s.capacity += l.capacity
		s.last = l
	}
	return s
}

// itemWork estimates the work for one item, in the units of module.Keyspace.Pause. An item touches a few bits in each
// layer, and all of its bits in the last one.
func itemWork(layers int, last *layer) int { return 2 + layers + int(last.hashes)/4 }

// work estimates the work needed to add or look up items.
func (f filter) work(items [][]byte) int64 {
	s := f.summary()
	return int64(len(items)) * int64(itemWork(s.layers, &s.last))
}

// contains reports whether an item may have been added.
func (f filter) contains(c *module.Call, item []byte) bool {
	found, _ := f.search(c, probeOf(item), new(layer))
	return found
}

// search reports whether any layer contains p, and may pause. It also returns the number of layers examined, and sets
// *last to the one at which it stopped.
func (f filter) search(c *module.Call, p probe, last *layer) (found bool, layers int) {
	for *last = range f.layers() {
		layers++
		if found = f.hasBits(last, p); found {
			break
		}
	}
	c.Pause(itemWork(layers, last))
	return found, layers
}

// hasBits reports whether all of p's bits are set in l.
func (f filter) hasBits(l *layer, p probe) bool {
	first := f.At(l.start()) // the whole layer, unless the value is in pieces
	for range l.hashes {
		bit := p.first % l.bits
		b, i := first, int(bit/8)
		if i >= len(b) {
			b, i = f.At(l.start()+i), 0
		}
		if b[i]&(1<<(bit%8)) == 0 {
			return false
		}
		p.first += p.step
	}
	return true
}

// setBits sets the bits of an item in a layer.
func (f filter) setBits(l *layer, p probe) {
	first := f.Edit(l.start())
	for range l.hashes {
		bit := p.first % l.bits
		b, i := first, int(bit/8)
		if i >= len(b) {
			first = nil // invalidated by the next Edit
			b, i = f.Edit(l.start()+i), 0
		}
		b[i] |= 1 << (bit % 8)
		p.first += p.step
	}
}

// add adds an item unless the filter appears to contain it already, and reports whether it did. On error, the filter is
// unchanged.
func (f filter) add(c *module.Call, p probe) (added bool, err error) {
	var last layer
	found, layers := f.search(c, p, &last)
	if found {
		return false, nil
	}
	if last.room() == 0 {
		if last, err = f.header().next(last, layers); err != nil {
			return false, err
		}
		f.Extend(last.end())
	}
	f.setBits(&last, p)
	last.items++
	f.describe(&last)
	return true, nil
}
