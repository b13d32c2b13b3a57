package timeseries

import (
	"errors"
	"slices"

	"duva/cache/module"
	"duva/cache/timeseries/block"
	"duva/cache/types"
)

// Type is the type of time series.
var Type = &module.MapType{
	Name:    "TSDB-TYPE",
	Version: fileVersion,
	Number:  module.TimeSeriesNumber,
	Layout:  1,
	Save:    save,
	Load:    load,
	Check:   check,
	Copied:  func(m *types.Map) { Open(m).DropLinks() },
}

// Errors for a damaged series.
var (
	errOptions = errors.New("its options are out of range")
	errOrder   = errors.New("its timestamps are not in ascending order")
	errRule    = errors.New("it has an invalid compaction rule")
	errChunk   = errors.New("it has a damaged chunk")
	errEntry   = errors.New("it has a damaged entry")
)

func (o Options) valid() bool {
	return o.Retention >= 0 && o.IgnoreTime >= 0 && o.IgnoreValue >= 0 && o.Duplicates <= PolicySum &&
		0 <= o.ChunkBytes && o.ChunkBytes <= maxChunkBytes
}

// check validates the entries of a series.
func check(m *types.Map, pause module.Pause) (err error) {
	h := head(slices.Clone(module.Head(m)))
	if len(h) < tailAt || (len(h)-tailAt)%sampleBytes != 0 || len(h) > tailAt+maxTail*sampleBytes ||
		tailAt+h.tailSamples()*sampleBytes > len(h) || h.tailSamples() == 0 && h.sealedSamples() != 0 {
		return errEntry
	} else if !h.options().valid() {
		return errOptions
	}
	w := newWorkspace()
	defer w.release()
	c := checker{buffer: &w.buffer, last: -1}
	module.Walk(m, 0, module.Entries(m), false, pause, func(key uint64, name, value []byte) (int, bool) {
		if err = c.entry(key, value); len(name) > 0 {
			err = errEntry
		}
		return decodeWork + len(value)/64, err == nil
	})
	if err != nil {
		return err
	} else if c.sealed != h.sealedSamples() || c.hasRules != h.hasRules() {
		return errEntry
	}
	var newest [sampleBytes]byte
	if c.loadTail(h, 0); c.len() > 0 {
		putSample(newest[:], c.at(c.len()-1))
	}
	if newest != [sampleBytes]byte(h[lastAt:]) {
		return errEntry
	}
	return c.order()
}

// checker validates entries in the order of their keys.
type checker struct {
	*buffer
	last     int64 // the newest timestamp so far
	sealed   int64
	hasRules bool
}

func (c *checker) entry(key uint64, value []byte) error {
	switch key {
	case labelsKey:
		for _, text := range Labels(value).All() {
			if text == nil {
				return errEntry
			}
		}
	case sourceKey:
	case rulesKey:
		c.hasRules = true
		return rules(value).check()
	default:
		if !block.WellFormed(value) {
			return errChunk
		}
		c.block.Open(int64(key-firstBlockKey), value)
		c.decode()
		if c.sealed += int64(c.len()); c.times[c.len()-1] != c.block.Last {
			return errChunk
		}
		return c.order()
	}
	return nil
}

// order checks that the samples in the buffer follow all earlier ones.
func (c *checker) order() error {
	for _, t := range c.times {
		if t <= c.last {
			return errOrder
		}
		c.last = t
	}
	return nil
}

func (rs rules) check() error {
	destinations := map[string]bool{}
	for len(rs) >= destinationAt && rs.firstSize() <= len(rs) && len(destinations) < maxRules {
		r := rule(rs[:rs.firstSize()])
		on, open := r.grid(), r.openBucket()
		if !r.aggregator().valid() || on.duration < 1 || on.alignment < 0 || destinations[string(r.destination())] ||
			open != noBucket && open != on.bucket(max(open, 0)) {
			return errRule
		}
		destinations[string(r.destination())], rs = true, rs[len(r):]
		if len(rs) == 0 {
			return nil
		}
	}
	return errRule
}
