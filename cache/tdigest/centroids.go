package tdigest

import (
	"encoding/binary"
	"math"

	"duva/cache/internal/portablemath"
	"duva/cache/internal/sketch"
)

var le = binary.LittleEndian

func float(b []byte) float64                 { return math.Float64frombits(le.Uint64(b)) }
func appendFloat(b []byte, f float64) []byte { return le.AppendUint64(b, math.Float64bits(f)) }

const (
	centroidBytes = 16

	centroidsPerWork = 8    // in a pass over a list
	pauseStep        = 1024 // centroids between two pauses
)

// centroid stands for weight values near mean. The weight is a whole number.
type centroid struct{ mean, weight float64 }

// centroids is an encoded list of centroids in ascending order.
type centroids []byte

func (s centroids) len() int { return len(s) / centroidBytes }

func (s centroids) at(i int) centroid { return s[i*centroidBytes:].first() }

func (s centroids) first() centroid {
	_ = s[centroidBytes-1]
	return centroid{float(s), float(s[8:])}
}

func (s centroids) with(c centroid) centroids { return appendFloat(appendFloat(s, c.mean), c.weight) }

// search returns the number of centroids whose mean is below x.
func (s centroids) search(x float64) int {
	low, high := 0, s.len()
	for low < high {
		if middle := int(uint(low+high) / 2); s.at(middle).mean < x {
			low = middle + 1
		} else {
			high = middle
		}
	}
	return low
}

// between returns the number at the given fraction of the way from low to high.
func between(low, high, fraction float64) float64 {
	x := low + float64((high-low)*fraction)
	if x <= high {
		return x
	}
	// The difference overflowed, or the sum was rounded up.
	return min(max(float64(low*(1-fraction))+float64(high*fraction), low), high)
}

// fractionOf is the inverse of between.
func fractionOf(x, low, high float64) float64 {
	if width := high - low; width <= math.MaxFloat64 {
		return (x - low) / width
	}
	return (float64(x/2) - float64(low/2)) / (float64(high/2) - float64(low/2))
}

// pauser is the part of module.Keyspace that long loops need.
type pauser interface{ Pause(work int) }

// compress merges two lists, and combines neighbors as far as the compression allows. total is the weight of both
// lists, which must not be 0. The result reuses the memory of dst. p may be nil.
func compress(dst, a, b centroids, total float64, compression uint32, p pauser) centroids {
	// A centroid may reach a weight of q*(1-q)*total*2π*ln(total)/compression, for the quantile q at either of its ends.
	// scale converts that rule from quantiles to weights.
	scale := float64(compression) * total / (2 * math.Pi * portablemath.Log(total))
	s := sweep{done: sketch.Grow(dst[:0], len(a)+len(b)), total: total, scale: scale}
	for len(a) > 0 || len(b) > 0 {
		if len(a) == 0 || len(b) > 0 && float(b) < float(a) {
			a, b = b, a
		}
		limit := math.Inf(1)
		if len(b) > 0 {
			limit = float(b)
		}
		a = a[s.take(a[:min(len(a), pauseStep*centroidBytes)], limit):]
		if (s.taken >= pauseStep || len(a)+len(b) == 0) && p != nil {
			p.Pause(s.taken / centroidsPerWork)
			s.taken = 0
		}
	}
	return s.done.with(s.current)
}

// sweep is the state of compress.
type sweep struct {
	done         centroids // has the capacity for the whole result
	before       float64   // the weight of done
	current      centroid  // has no weight at first
	total, scale float64
	taken        int // centroids since the last pause
}

// take consumes the centroids of a list up to the given mean, and returns their length in bytes.
func (s *sweep) take(list centroids, limit float64) int {
	current, before, total, scale := s.current, s.before, s.total, s.scale
	rest, room := list, s.done[len(s.done):cap(s.done)]
	for ; len(rest) >= centroidBytes && float(rest) <= limit; rest = rest[centroidBytes:] {
		next := rest.first()
		weight := current.weight + next.weight
		after := before + weight
		switch size := weight * scale; {
		case current.weight == 0:
			current = next
		case size <= before*(total-before) && size <= after*(total-after):
			current = centroid{between(current.mean, next.mean, next.weight/weight), weight}
		default:
			le.PutUint64(room[8:], math.Float64bits(current.weight))
			le.PutUint64(room, math.Float64bits(current.mean))
			room, before, current = room[centroidBytes:], before+current.weight, next
		}
	}
	s.done, s.current, s.before = s.done[:cap(s.done)-len(room)], current, before
	s.taken += (len(list) - len(rest)) / centroidBytes
	return len(list) - len(rest)
}
