package cuckoo

import (
	"math/bits"

	"duva/cache/internal/sketch"
	"duva/cache/module"
	"duva/resp"
)

const (
	errCapacity      sketch.Error = "ERR Bad capacity"
	errCapacityRange sketch.Error = "ERR Capacity must be in the range [2 * BUCKETSIZE, 1073741824]"
	errBucketSize    sketch.Error = "ERR BUCKETSIZE: value must be in the range [1, 255]"
	errIterations    sketch.Error = "ERR MAXITERATIONS: value must be in the range [1, 65535]"
	errExpansion     sketch.Error = "ERR EXPANSION: value must be in the range [0, 32768]"
	errUnknownOption sketch.Error = "ERR Unknown argument received"
)

// options holds the parameters of a new filter.
type options struct{ capacity, bucketSize, iterations, expansion int64 }

func defaultsOf(c *module.Call) options {
	s := &c.Settings.Cuckoo
	return options{max(s.InitialSize, 2*s.BucketSize), s.BucketSize, s.MaxIterations, s.Expansion}
}

// plan returns the header and length of a new filter.
func (o *options) plan() (h header, length int, err sketch.Error) {
	h = header{
		buckets: roundUp(o.capacity / o.bucketSize), layers: 1,
		bucketSize: uint64(o.bucketSize), iterations: uint64(o.iterations), expansion: roundUp(o.expansion),
	}
	length, invalid := h.check()
	if invalid != nil {
		return h, 0, sketch.ErrTooLarge
	}
	return h, length, ""
}

// roundUp rounds n up to a power of two, unless it is 0.
func roundUp(n int64) uint64 { return 1 << bits.Len64(uint64(n-1)) }

// setCapacity must be called after the bucket size is set.
func (o *options) setCapacity(arg []byte) sketch.Error {
	n, ok := resp.ParseInt(arg)
	switch {
	case !ok:
		return errCapacity
	case n < 2*o.bucketSize || n > maxCapacity:
		return errCapacityRange
	}
	o.capacity = n
	return ""
}

// set parses an option's value, and returns err if it is not between least and most.
func set(option *int64, arg []byte, least, most int64, err sketch.Error) sketch.Error {
	n, ok := resp.ParseInt(arg)
	if !ok || n < least || n > most {
		return err
	}
	*option = n
	return ""
}

// parseReserve reads the arguments of CF.RESERVE, and returns the header and length of the filter.
func parseReserve(c *module.Call) (h header, length int, err sketch.Error) {
	if len(c.Args)%2 == 0 {
		return h, 0, "ERR wrong number of arguments for 'cf.reserve' command"
	}
	o := defaultsOf(c)
	for rest := c.Args[3:]; len(rest) > 0 && err == ""; rest = rest[2:] {
		switch {
		case module.Is(rest[0], "bucketsize"):
			err = set(&o.bucketSize, rest[1], 1, maxBucketSize, errBucketSize)
		case module.Is(rest[0], "maxiterations"):
			err = set(&o.iterations, rest[1], 1, maxIterations, errIterations)
		case module.Is(rest[0], "expansion"):
			err = set(&o.expansion, rest[1], 0, maxExpansion, errExpansion)
		default:
			err = errUnknownOption
		}
	}
	if err == "" {
		err = o.setCapacity(c.Args[2])
	}
	if err != "" {
		return h, 0, err
	}
	return o.plan()
}
