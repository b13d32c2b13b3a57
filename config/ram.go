package config

// NeededRAM returns the bytes of RAM that a full server needs on the given number of cores. It returns 0 if MaxMemory
// is 0, or is a percentage that LimitMemory has not converted yet. It implements "Capacity planning" in
// .docs/deploy.md. It excludes the executable, whose pages the kernel can drop.
func (c *Config) NeededRAM(cores int) int64 {
	if c.MaxMemory <= 0 {
		return 0
	}
	limit := min(c.MaxMemory, 1<<60) // so that no sum overflows

	// Free slab cells use up to a seventh of the limit. The rest of the extra 25% is for garbage and requests in
	// flight.
	need := limit + limit/4 + 24<<20 + int64(cores)*(512<<10)
	if c.Compression {
		need += limit / 20 // frequently used values stay uncompressed
	}
	withLog := limit*7/5 + 50<<20 // a write-ahead log's entries and snapshots also need memory
	if c.Member() || c.AppendOnly {
		return max(need, withLog)
	}
	// Allow at least 60 MB above the limit, because bursts and stalled readers need just as much buffer space in a
	// small cache as in a large one. The estimate with a log caps this allowance.
	return max(need, min(limit+60<<20, withLog))
}
