package cuckoo

import (
	"bytes"
	"iter"
	"slices"

	"duva/cache/internal/murmur"
	"duva/cache/internal/sketch"
	"duva/cache/module"
)

// probe is a fingerprint, with a hash whose low bits select one of its buckets in any layer.
type probe struct {
	hash        uint64
	fingerprint byte
}

func probeOf(item []byte) probe {
	hash := murmur.Sum64(item, 0)
	return probe{hash, byte(hash%255 + 1)}
}

// other returns the hash that selects the fingerprint's other bucket.
func (p probe) other() uint64 { return p.hash ^ uint64(p.fingerprint)*0x5bd1e995 }

// filter is a cuckoo filter that a command has opened. If the key does not exist, it has no layers.
type filter struct {
	sketch.View
	header
	c      *module.Call
	length int // of the value

	// undo, unless it is nil, receives the offset and old content of each slot that changes.
	undo *[]byte
}

const undoBytes = 5

func (f *filter) init(c *module.Call, v module.Value) {
	f.c, f.View = c, sketch.ViewOf(c, v)
	if f.length = f.Len(); f.length > 0 {
		f.decode(f.Slice(0, HeaderBytes))
	}
}

func (f *filter) exists() bool { return f.length > 0 }

// create makes the filter an empty one with the given header.
func (f *filter) create(h header, length int) {
	f.header = h
	f.resize(length)
	f.storeHeader()
}

func (f *filter) resize(length int) {
	f.Resize(length)
	f.length = length
}

func (f *filter) storeHeader() { f.Write(0, f.appendTo(make([]byte, 0, HeaderBytes))) }

// layerWork is the work of searching two buckets.
func (f *filter) layerWork() int { return 1 + int(f.bucketSize)/sketch.BytesPerWork }

// work estimates the work of looking up items.
func (f *filter) work(items [][]byte) int64 {
	return sketch.HashWorkOf(items, 1) + int64(len(items))*int64(f.layers)*int64(f.layerWork())
}

// bucket returns the offset of the bucket that a hash selects.
func (f *filter) bucket(l layer, hash uint64) int {
	return l.start + int(hash&(l.buckets-1)*f.bucketSize)
}

// probes yields the probes of items. It computes a few at a time, so that their cache misses overlap.
func (f *filter) probes(items [][]byte) iter.Seq[probe] {
	return func(yield func(probe) bool) {
		var probes [16]probe
		for len(items) > 0 {
			n := f.prepare(items, probes[:])
			for _, p := range probes[:n] {
				if !yield(p) {
					return
				}
			}
			items = items[n:]
		}
	}
}

// prepare computes the probes of the first items, starts to load their newest buckets, and returns their number.
func (f *filter) prepare(items [][]byte, probes []probe) int {
	n, l := min(len(items), len(probes)), f.newest(f.length)
	for i, item := range items[:n] {
		probes[i] = probeOf(item)
		f.Spend(sketch.HashWork(item))
		f.Prefetch(f.bucket(l, probes[i].hash))
		f.Prefetch(f.bucket(l, probes[i].other()))
	}
	return n
}

// findInBucket returns the offset of the first slot with the given content, or 0.
func (f *filter) findInBucket(bucket int, content byte) int {
	const few = 8 // slots for which a loop is faster than a call
	slots, i := f.Slice(bucket, int(f.bucketSize)), 0
	if len(slots) <= few {
		i = slices.Index(slots, content)
	} else {
		i = bytes.IndexByte(slots, content)
	}
	if i < 0 {
		return 0
	}
	return bucket + i
}

// findInLayer is like findInBucket, for both of p's buckets.
func (f *filter) findInLayer(l layer, p probe, content byte) int {
	f.Spend(f.layerWork())
	if at := f.findInBucket(f.bucket(l, p.hash), content); at != 0 {
		return at
	}
	return f.findInBucket(f.bucket(l, p.other()), content)
}

// find is like findInLayer, for all layers from the newest to the oldest.
func (f *filter) find(p probe, content byte) int {
	if !f.exists() {
		return 0
	}
	for l := f.newest(f.length); l.end > HeaderBytes; l = f.older(l) {
		if at := f.findInLayer(l, p, content); at != 0 {
			return at
		}
	}
	return 0
}

func (f *filter) contains(p probe) bool { return f.find(p, p.fingerprint) != 0 }

// count returns the number of matching slots. If both buckets are the same, its slots count twice, as in RedisBloom.
func (f *filter) count(p probe) (n int) {
	for l := f.oldest(); l.start < f.length; l = f.newer(l) {
		for _, hash := range [...]uint64{p.hash, p.other()} {
			n += bytes.Count(f.Slice(f.bucket(l, hash), int(f.bucketSize)), []byte{p.fingerprint})
		}
		f.Spend(f.layerWork())
	}
	return n
}

func (f *filter) slot(at int) byte { return f.Slice(at, 1)[0] }

func (f *filter) setSlot(at int, content byte) {
	if f.undo != nil {
		*f.undo = append(le.AppendUint32(*f.undo, uint32(at)), f.slot(at))
	}
	f.Write(at, []byte{content})
}

// rollBack restores the slots that have changed since undo was set, and stops recording.
func (f *filter) rollBack() {
	log := *f.undo
	f.undo = nil
	for at := len(log) - undoBytes; at >= 0; at -= undoBytes {
		f.setSlot(int(le.Uint32(log[at:])), log[at+4])
	}
}

// place stores a fingerprint in the existing layers. If there is no room, it changes nothing and returns false.
func (f *filter) place(p probe) bool {
	if at := f.find(p, 0); at != 0 {
		f.setSlot(at, p.fingerprint)
		return true
	}
	return f.displace(p, f.newTrial()) && f.displace(p, nil)
}

// hasRoom reports whether place would succeed.
func (f *filter) hasRoom(p probe) bool { return f.find(p, 0) != 0 || f.displace(p, f.newTrial()) }

// displace stores a fingerprint whose buckets are full. It takes a slot in the newest layer, moves the previous
// occupant to its other bucket, and so on until one finds an empty slot. It reports whether that happens within the
// filter's number of iterations. If t is not nil, all changes go there instead of into the filter.
func (f *filter) displace(p probe, t *trial) bool {
	l, turn := f.newest(f.length), 0
	for range f.iterations {
		at := f.bucket(l, p.hash) + turn
		if turn++; turn == int(f.bucketSize) {
			turn = 0
		}
		occupant := f.slot(at)
		if t != nil {
			occupant = t.swap(at, occupant, p.fingerprint)
		} else {
			f.setSlot(at, p.fingerprint)
		}
		p.fingerprint = occupant
		p.hash = p.other()
		if empty := f.findInBucket(f.bucket(l, p.hash), 0); empty != 0 { // a trial never fills or empties a slot
			if t == nil {
				f.setSlot(empty, p.fingerprint)
			}
			return true
		}
		f.Spend(f.layerWork())
	}
	return false
}

// compact moves fingerprints to older layers, and drops the newest layers if they become empty. Unless thorough is set,
// it stops after the first layer that it cannot empty.
func (f *filter) compact(thorough bool) {
	length := f.length
	for l := f.newest(length); l.start > HeaderBytes; l = f.older(l) {
		if emptied := f.drain(l); emptied && l.end == length {
			length = l.start
			f.layers--
		} else if !emptied && !thorough {
			break
		}
	}
	f.resize(length)
	f.deletions = 0
}

// drain moves as many fingerprints as possible from a layer to older ones, and reports whether it moved all.
func (f *filter) drain(from layer) bool {
	emptied := true
	for hash := range from.buckets {
		bucket := f.bucket(from, hash)
		for at := bucket; at < bucket+int(f.bucketSize); at++ {
			if p := (probe{hash, f.slot(at)}); p.fingerprint != 0 && !f.moveBack(p, at, from) {
				emptied = false
			}
		}
		if hash%8 == 0 {
			f.Spend(int(f.bucketSize))
		}
	}
	return emptied
}

// moveBack moves the fingerprint at an offset to the oldest layer that has room for it.
func (f *filter) moveBack(p probe, at int, from layer) bool {
	for l := f.oldest(); l.start < from.start; l = f.newer(l) {
		if empty := f.findInLayer(l, p, 0); empty != 0 {
			f.setSlot(empty, p.fingerprint)
			f.setSlot(at, 0)
			return true
		}
	}
	return false
}
