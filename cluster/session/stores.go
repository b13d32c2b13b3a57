package session

import "duva/cache"

// Stores returns the bytes of all arguments of the round's writes that have at least the given length.
func (r *Round) Stores(least int) (bytes int) {
	for i := range r.calls {
		c := &r.calls[i]
		if c.by == own || c.Cmd.Flags&cache.Write == 0 {
			continue
		}
		for _, arg := range c.Args {
			if len(arg) >= least {
				bytes += len(arg)
			}
		}
	}
	return bytes
}
