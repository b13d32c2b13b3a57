package timeseries

import (
	"bytes"
	"encoding/binary"
	"math"

	"duva/cache/module"
	"duva/cache/timeseries/block"
	"duva/cache/timeseries/chunk"
	"duva/cache/types"
)

// fileVersion is the version of RedisTimeSeries 8.8's fields, which save writes and load explains.
const fileVersion = 9

// The encodings in the field of options.
const (
	uncompressedChunks = 1
	compressedChunks   = 2
)

// save writes the visible samples of a series, one chunk for each block and one for the tail.
func save(w *module.MapWriter, m *types.Map) {
	s, memory := Open(m), newWorkspace()
	defer memory.release()
	o, floor := s.Options(), s.head().floor()
	last, _ := s.Last()
	total, chunks := s.head().samples(), s.chunks()
	if floor > 0 {
		total -= memory.count(s, 0, floor-1)
		s.eachBlock(0, floor-1, &memory.block, func(int) bool {
			chunks -= int(oneIf(memory.block.Last < floor))
			return true
		})
	}

	w.Bytes(w.Key)
	w.Uint(uint64(o.Retention))
	w.Uint(uint64(o.ChunkBytes))
	w.Uint(compressedChunks - oneIf(o.Uncompressed))
	w.Uint(uint64(last.Time))
	w.Double(last.Value)
	w.Uint(uint64(total))
	w.Uint(uint64(o.Duplicates))
	source, hasSource := s.Source()
	if w.Uint(oneIf(hasSource && !w.Alone)); hasSource && !w.Alone {
		w.Bytes(source)
	}
	w.Uint(uint64(o.IgnoreTime))
	w.Double(o.IgnoreValue)
	w.Uint(uint64(s.Labels().Len()))
	for name, value := range s.Labels().All() {
		w.Bytes(name)
		w.Bytes(value)
	}
	var list []rule
	if !w.Alone {
		list = rules(bytes.Clone(s.rules())).reversed() // loading reverses them again
	}
	w.Uint(uint64(len(list)))
	for _, r := range list {
		r.save(w)
	}

	w.Uint(uint64(chunks))
	for from := floor; chunks > 0; chunks-- {
		var run samples
		memory.read(s, from, endOfTime, never, func(first samples) bool {
			run = first
			return false
		})
		if memory.saveChunk(w, run, o); run.len() > 0 {
			from = plus(run.times[run.len()-1], 1)
		}
		w.Pause(decodeWork + encodeWork)
	}
}

// saveChunk writes samples as a chunk. Redis starts a new chunk when the last one is full, so a chunk needs no spare room
// unless it is empty.
func (e *editor) saveChunk(w *module.MapWriter, run samples, o Options) {
	data, state := e.encoded[:0], chunk.Empty
	var first, last Sample
	if n := run.len(); n > 0 {
		first, last = run.at(0), run.at(n-1)
	}
	if o.Uncompressed {
		for i, t := range run.times {
			data = binary.LittleEndian.AppendUint64(binary.LittleEndian.AppendUint64(data, uint64(t)), math.Float64bits(run.values[i]))
		}
	} else {
		data, state = chunk.Append(data, run.times, run.values)
	}
	size := max((len(data)+sampleBytes-1)/sampleBytes*sampleBytes, minChunkBytes)
	data = append(data, make([]byte, size-len(data))...)
	e.encoded = data

	fields := []uint64{uint64(first.Time), uint64(run.len()), uint64(size)}
	if !o.Uncompressed {
		fields = []uint64{uint64(size), uint64(run.len()), uint64(state.Bits), math.Float64bits(first.Value), uint64(first.Time),
			uint64(last.Time), uint64(state.Gap), math.Float64bits(last.Value), uint64(state.Leading), uint64(state.Trailing)}
	}
	for _, n := range fields {
		w.Uint(n)
	}
	w.Bytes(data)
}

// save writes a rule, with the state that Redis keeps for its aggregator.
func (r rule) save(w *module.MapWriter) {
	g, on, open, a := r.aggregator(), r.grid(), r.openBucket(), r.accumulator()
	w.Bytes(r.destination())
	w.Uint(uint64(on.duration))
	w.Uint(uint64(on.alignment))
	w.Uint(uint64(g))
	if open == noBucket {
		w.Uint(math.MaxUint64)
	} else {
		w.Uint(uint64(max(open, 0)))
	}
	w.Uint(oneIf(a.saw(g)))
	n := float64(a.numbers)
	switch g {
	case Min, Max, Range:
		if a.numbers == 0 {
			a.max, a.min = -math.MaxFloat64, math.MaxFloat64
		}
		w.Double(a.max)
		w.Double(a.min)
	case Sum, Count, CountNaN, CountAll:
		w.Double(a.Result(g))
	case Last:
		w.Double(a.last.Value)
	case Avg:
		if finite(a.sum) {
			w.Double(a.sum)
		} else {
			w.Double(a.Result(g))
		}
		w.Double(n)
		w.Uint(oneIf(!finite(a.sum)))
	case First:
		w.Double(a.first)
		w.Uint(oneIf(a.numbers == 0))
	case TWA:
		start, end := int64(0), int64(0)
		if open != noBucket {
			start, end = max(open, 0), on.end(open)
		}
		w.Double(a.area)
		w.Uint(uint64(a.last.Time))
		w.Double(a.last.Value)
		for _, t := range [...]int64{start, end, a.from, a.last.Time} {
			w.Uint(uint64(t))
		}
		w.Uint(oneIf(!a.last.exists || a.from > start))
		w.Uint(uint64(a.numbers))
		w.Uint(0) // not in reverse
	default:
		sum := float64(n*a.first) + a.distances
		w.Double(block.Canonical(sum))
		w.Double(block.Canonical(a.squares + float64(a.first*(sum+a.distances))))
		w.Uint(uint64(a.numbers))
	}
}
