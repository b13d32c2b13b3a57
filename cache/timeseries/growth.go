package timeseries

import "duva/cache/module"

// These functions estimate how much memory a write adds beyond the size of its arguments. A sample takes no more than its
// arguments do, so what counts is its effect on the destinations of rules.

// AddGrowth is the estimate for TS.ADD, TS.INCRBY and TS.DECRBY.
func AddGrowth(c *module.MapCall) int {
	v, ok := c.Find(0, Type)
	if !ok || v.Exists() {
		return destinationGrowth(v, ok)
	}
	const overhead = 512 // for the head and the extra labels of a destination, and for its rule
	each := overhead + 2*len(c.Args[1])
	for _, arg := range c.Args[1:] {
		each += len(arg)
	}
	return each * len(c.Settings.Series.Compactions)
}

// MAddGrowth is the estimate for TS.MADD.
func MAddGrowth(c *module.MapCall) (bytes int) {
	for key := range (len(c.Args) - 1) / 3 {
		bytes += destinationGrowth(c.Find(key, Type))
	}
	return bytes
}

// destinationGrowth assumes that one sample closes a bucket of every rule.
func destinationGrowth(v module.MapValue, isSeries bool) int {
	if !isSeries || !v.Exists() || !head(v.Head()).hasRules() {
		return 0
	}
	bytes := 0
	for range Open(v.Map()).rules().all() {
		bytes += sampleBytes
	}
	return bytes
}
