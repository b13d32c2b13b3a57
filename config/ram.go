package config

// NeededRAM returns the bytes of RAM that a server on some cores needs when it is full, or 0 without a MaxMemory in
// bytes. It is the rule of "Capacity planning" in .docs/deploy.md, and leaves out the program's file, whose pages the
// kernel can drop.
func (c *Config) NeededRAM(cores int) int64 {
	if c.MaxMemory <= 0 {
		return 0
	}
	limit := min(c.MaxMemory, 1<<60) // so that no sum overflows

	// Free cells take up to a seventh of the limit. The rest of the quarter is for garbage and requests in flight.
	need := limit + limit/4 + 24<<20 + int64(cores)*(512<<10)
	if c.Compression {
		need += limit / 20 // values in repeated use stay raw
	}
	withLog := limit*7/5 + 50<<20 // the entries and snapshots of a log need memory, too
	if c.Member() || c.AppendOnly {
		return max(need, withLog)
	}
	// The buffers of a burst or of stalled readers are no smaller in a small cache.
	return max(need, min(limit+60<<20, withLog))
}
