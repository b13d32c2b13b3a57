package tdigest

import (
	"errors"
	"math"

	"duva/cache/internal/sketch"
	"duva/cache/module"
)

// Type is the module type for t-digests. In an RDB file, a digest consists of its compression, minimum, maximum and
// capacity, its numbers of merged and unmerged centroids and of compressions, and its merged and unmerged weight. The
// means of the merged centroids follow, and then their weights.
var Type = &module.Type{Name: "TDIS-TYPE", NewWorkspace: newWorkspace, Save: save, Load: load, Check: check}

var (
	errParameters = errors.New("the digest has an impossible compression or number of centroids")
	errMeans      = errors.New("the means are not in order between a finite minimum and maximum")
	errWeights    = errors.New("the weights are not whole numbers that sum to the total")
)

func save(w *module.Writer, value []byte) {
	var h header
	h.decode(value)
	list := h.compressed(value, new(centroids), nil)
	w.Double(float64(h.compression))
	w.Double(h.min)
	w.Double(h.max)
	w.Uint(uint64(h.capacity()))
	w.Uint(uint64(list.len()))
	w.Uint(0)
	w.Uint(h.compressions)
	w.Double(h.weight)
	w.Double(0)
	for i := range list.len() {
		w.Double(list.at(i).mean)
	}
	for i := range list.len() {
		w.Double(list.at(i).weight)
	}
}

func load(dst []byte, r *module.Reader) ([]byte, error) {
	if r.Version != 0 {
		return nil, errors.New("only version 0 can be read")
	}
	compression := r.Double()
	if !(compression >= 1 && compression <= maxCompression) || compression != math.Floor(compression) {
		return nil, errParameters
	}
	h := header{compression: uint32(compression), min: r.Double(), max: r.Double()}
	capacity, count, unmerged := r.Uint(), r.Uint(), r.Uint()
	h.compressions, h.weight = min(r.Uint(), math.MaxInt64/2), r.Double()
	unmergedWeight := r.Double()
	if capacity != uint64(h.capacity()) || count > capacity || unmerged > 1 || unmergedWeight != float64(unmerged) {
		return nil, errParameters
	}
	list, err := h.readCentroids(r, int(count))
	switch {
	case err != nil:
		return nil, err
	case unmerged == 1 && len(list) > 0:
		return nil, errParameters
	case unmerged == 1: // RedisBloom saves a single value only as the minimum and maximum
		list, h.merged, h.weight = list.with(centroid{h.min, 1}), 1, 1
	}
	value := append(h.appendTo(sketch.Grow(dst, h.length())), list...)
	return value, check(value[len(dst):])
}

// readCentroids reads the lists of means and weights, and sets the header's counts. check validates the result.
//
// RedisBloom loses the value of a digest that has only one when it loads it. From then on, the total includes that
// value, and a centroid may have no weight. Such a digest is repaired.
func (h *header) readCentroids(r *module.Reader, count int) (centroids, error) {
	var read centroids
	for range count {
		if read = read.with(centroid{mean: r.Double()}); r.Failed() {
			return nil, errParameters
		}
		sketch.Loaded(r, 1)
	}
	list, sum, floor := read[:0], 0.0, h.min
	for i := range count {
		c := centroid{read.at(i).mean, r.Double()}
		if c.weight == 0 {
			continue
		}
		if nearest := min(max(c.mean, floor), h.max); nearlyEqual(nearest, c.mean) { // RedisBloom's rounding errors
			c.mean = nearest
		}
		list, sum, floor = list.with(c), sum+c.weight, c.mean
		sketch.Loaded(r, 1)
	}
	if h.merged = uint32(list.len()); h.weight-sum == 1 {
		h.weight = sum
	}
	return list, nil
}

func nearlyEqual(a, b float64) bool { return math.Abs(a-b) <= 1e-12*math.Abs(a) }

// check validates a value that was stored without being converted to RDB fields.
func check(value []byte) error {
	if len(value) < headerBytes {
		return errParameters
	}
	var h header
	h.decode(value)
	switch {
	case h.compression < 1 || h.compression > maxCompression || h.compressions > math.MaxInt64:
		return errParameters
	case int64(h.merged) > int64(h.capacity()) || int64(h.unmerged) > int64(h.maxUnmerged()) || h.length() > len(value):
		return errParameters
	case !(math.Abs(h.min) <= math.MaxFloat64 && math.Abs(h.max) <= math.MaxFloat64):
		return errMeans
	}
	merged, unmerged := h.lists(value)
	mergedWeight, err := h.checkList(merged, maxWeight)
	if err != nil {
		return err
	}
	unmergedWeight, err := h.checkList(unmerged, 1)
	// Sums are exact up to 2^53. Beyond that, they depend on the order of their terms.
	if sum := mergedWeight + unmergedWeight; err == nil && sum != h.weight {
		if sum < 1<<53 || !(math.Abs(sum-h.weight) < sum/1e6) {
			return errWeights
		}
	}
	if err == nil && h.weight > maxWeight {
		return errWeights
	}
	return err
}

// checkList validates a list of centroids, and returns its weight.
func (h *header) checkList(list centroids, heaviest float64) (sum float64, err error) {
	floor := h.min
	for i := range list.len() {
		c := list.at(i)
		switch {
		case !(c.mean >= floor && c.mean <= h.max):
			return 0, errMeans
		case !(c.weight >= 1 && c.weight <= heaviest) || c.weight != math.Floor(c.weight):
			return 0, errWeights
		}
		sum, floor = sum+c.weight, c.mean
	}
	return sum, nil
}
