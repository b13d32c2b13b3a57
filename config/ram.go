package config

// NeededRAM returns the bytes of RAM that a server on some cores needs when it is full, or 0 without a MaxMemory in
// bytes. It is the rule of "Size a machine" in .docs/deploy.md, and leaves out the program's file, whose pages the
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
	if c.Member() || c.AppendOnly { // the entries and snapshots of a log need memory, too
		need = max(need, limit*7/5+50<<20)
	}
	return need
}
