package timeseries

import (
	"slices"

	"duva/cache/module"
	"duva/cache/timeseries/block"
)

// editor makes the changes to samples that don't fit into the head in place. It loads the tail or one block, changes the
// decoded samples, and stores them again.
type editor struct {
	buffer
	loadedBytes int // encoded size of the loaded block, or 0 for the tail
	encoded     []byte
}

// seek loads the tail or block in which a timestamp belongs.
func (e *editor) seek(s Series, t int64) {
	if e.loadedBytes = s.blockFor(t, &e.block); e.loadedBytes == 0 {
		e.loadTail(s.head(), 0)
	} else {
		e.decode()
	}
}

// holds reports whether seek would load the same block as the last time.
func (e *editor) holds(s Series, t int64) bool {
	var k block.Block
	return s.blockFor(t, &k) > 0 && k.First == e.block.First
}

// blockFor opens the sealed block in which a timestamp belongs, and returns its encoded size. It returns 0 if the
// timestamp belongs in the tail.
func (s Series) blockFor(t int64, k *block.Block) (size int) {
	if s.head().covers(t) {
		return 0
	}
	first := func(bytes int) bool {
		size = bytes
		return false
	}
	if s.eachBlockBack(t, k, first); size == 0 {
		s.eachBlock(t, endOfTime, k, first) // t precedes all blocks
	}
	return size
}

// store stores the samples that seek has loaded, after a sample has been replaced or inserted at position i.
func (e *editor) store(s Series, i int) {
	switch {
	case e.loadedBytes == 0:
		e.storeTail(s)
	case e.len() <= block.MaxSamples:
		e.storeBlock(s, e.samples)
	default:
		half := e.len() / 2
		if i == 0 || i == block.MaxSamples { // a gap is probably being filled in order, so keep the old block full
			half = max(i, 1)
		}
		e.storeBlock(s, e.slice(0, half))
		e.seal(s, e.slice(half, e.len()))
	}
}

// storeBlock replaces the block that seek has loaded, or removes it if there are no samples.
func (e *editor) storeBlock(s Series, run samples) {
	if run.len() == 0 || run.times[0] != e.block.First {
		s.m.Delete(blockKey(e.block.First), nil)
	}
	if head(s.m.EditLast()).countSealed(-e.block.Samples, -e.loadedBytes); run.len() > 0 {
		e.seal(s, run)
	}
}

// encode returns a block for the series with the head h.
func (e *editor) encode(h head, run samples) []byte {
	if h.uncompressed() {
		e.encoded = block.AppendRaw(e.encoded[:0], run.times, run.values)
	} else {
		e.encoded = e.codec.Append(e.encoded[:0], run.times, run.values)
	}
	e.work += encodeWork
	return e.encoded
}

func (e *editor) seal(s Series, run samples) {
	s.m.Set(blockKey(run.times[0]), nil, e.encode(s.head(), run))
	head(s.m.EditLast()).countSealed(run.len(), len(e.encoded))
}

// storeTail makes the buffer the tail. It frees what retention hides, and seals a block if the tail has overflowed.
func (e *editor) storeTail(s Series) {
	tail := e.samples
	if n := tail.len(); n > 0 {
		if floor := floorOf(tail.times[n-1], s.head().retention()); floor > 0 {
			e.removeBlocks(s, 0, floor-1)
			tail = tail.slice(tail.before(floor), n)
		}
	}
	var full samples
	if n := tail.len(); n > maxTail {
		full, tail = tail.slice(0, block.MaxSamples), tail.slice(block.MaxSamples, n)
	}
	module.SetHead(s.m, e.headWith(s.head(), tail))
	if full.len() > 0 {
		e.seal(s, full)
	}
}

// headWith returns a copy of h that has another tail.
func (e *editor) headWith(h head, tail samples) head {
	step, _ := slices.BinarySearch(tailCapacities, tail.len())
	size := tailAt + tailCapacities[step]*sampleBytes
	e.encoded = slices.Grow(e.encoded[:0], size)[:size]
	rest := e.encoded[copy(e.encoded, h[:tailAt]):]
	var last Sample
	for i := range tail.times {
		last = tail.at(i)
		putSample(rest, last)
		rest = rest[sampleBytes:]
	}
	clear(rest)
	putSample(e.encoded[lastAt:], last)
	head(e.encoded).setTailSamples(tail.len())
	return e.encoded
}

// tailCapacities lists the sizes of a tail. Small steps save memory in small series, and large ones save copying.
var tailCapacities = []int{0, 4, 8, 12, 16, 32, 48, 80, 128, 192, maxTail}

// removeBlocks removes the blocks that lie entirely within a range of timestamps.
func (e *editor) removeBlocks(s Series, from, to int64) {
	var first int64
	blocks, samples, size := 0, 0, 0
	s.eachBlock(from, to, &e.block, func(bytes int) bool {
		if e.work += summaryWork; e.inside(from, to) {
			if blocks == 0 {
				first = e.block.First
			}
			blocks, samples, size = blocks+1, samples+e.block.Samples, size+bytes
		}
		return true
	})
	if blocks > 0 {
		rank, _ := s.m.Rank(blockKey(first), nil)
		s.m.Remove(rank, blocks)
		head(s.m.EditLast()).countSealed(-samples, -size)
	}
}

// dropHidden removes the samples that retention hides, so that no later change can reveal them.
func (e *editor) dropHidden(s Series) {
	if floor := s.head().floor(); floor > 0 {
		e.removeRange(s, 0, floor-1)
	}
}

// erase removes the samples in a range of timestamps, and returns the number of visible ones.
func (e *editor) erase(s Series, from, to int64) int64 {
	e.dropHidden(s)
	before := s.head().samples()
	e.removeRange(s, from, to)
	return before - s.head().samples()
}

func (e *editor) removeRange(s Series, from, to int64) {
	e.removeBlocks(s, from, to)
	for _, edge := range [...]int64{from, to} {
		if e.seek(s, edge); e.loadedBytes > 0 && e.cut(from, to) {
			e.storeBlock(s, e.samples)
		}
	}
	if e.loadTail(s.head(), 0); !e.cut(from, to) {
		return
	}
	if e.len() == 0 && s.head().sealedSamples() > 0 { // the newest block becomes the tail
		s.eachBlockBack(endOfTime, &e.block, func(int) bool { return false })
		e.decode()
		e.removeBlocks(s, e.block.First, e.block.Last)
	}
	e.storeTail(s)
}

// cut removes a range of timestamps from the buffer, and reports whether it had any samples.
func (e *editor) cut(from, to int64) bool {
	i, j := e.before(from), e.through(to)
	e.remove(i, j)
	return i < j
}
