package cache

import "time"

// Run measures the time of each call that can be slow. A look at the clock takes as long as a GET, so quick calls
// share the rest of the time of their batch. A call is quick if its command is, if its values and its reply are short,
// and if it has met nothing laborious. The only call of a batch needs no look either, because it has the batch's time.

// Timing describes the calls of a batch that have a time of their own.
type Timing struct {
	Calls int           // their part of Batch.Ran
	Spent time.Duration // their part of Batch.Spent

	// Began is the present value of Batch.Clock, if the caller of Run has it anyway. Run resets it to 0.
	Began time.Duration
}

// pace says whether a command can be slow although its arguments and its reply are short.
type pace uint8

const (
	anyPace     pace = iota
	mostlyQuick      // unless it has to decode a value, to update a search index, or to trim much
	alwaysQuick
)

const (
	quickBytes    = 4 << 10 // limits the values of a quick call, and its reply
	argumentBytes = 128     // that each value counts beside its length
)

func (c *Command) derivePace() pace {
	readsOrPops := c.Flags&ReadOnly != 0 || c.Has(Pops)
	switch {
	case c.Flags&SkipSlowlog != 0 && c.Categories&CategoryTransaction != 0: // EXEC, whose commands are other calls
		return alwaysQuick
	case c.Long || c.Flags&Module != 0 || c.FirstKey == 0:
		return anyPace
	case c.Has(GetsStrings) || c.hasPrivate(setsStrings):
		return alwaysQuick
	case c.Has(Brief), c.Flags&Fast != 0 && readsOrPops && c.Group != "string": // DIGEST reads a whole string
		return mostlyQuick
	}
	return anyPace
}

// seemsQuick reports whether a call that has not run yet is quick as far as its request tells.
func (c *Call) seemsQuick() bool {
	if c.Cmd.pace == anyPace {
		return false
	}
	bytes := 0
	for i := 2; i < len(c.Args); i++ {
		bytes += argumentBytes + len(c.Args[i])
	}
	return bytes < quickBytes
}

// noteLabor sets Call.laborious for a command that is mostlyQuick and has just run.
func (s *Space) noteLabor(c *Call) {
	for i := range c.Keys {
		st := s.store(&c.Keys[i])
		if st.compression != nil && st.compression.begun || st.indexes != nil && c.Cmd.Flags&Write != 0 {
			c.laborious = true
		}
	}
}

// stopwatch measures the calls of one Run.
type stopwatch struct {
	batch *Batch        // nil: it measures nothing
	last  time.Duration // the last look at the clock
	ran   int           // Batch.Ran of a call that can begin with that look
}

func (b *Batch) stopwatch() stopwatch {
	began := b.Timing.Began
	b.Timing.Began = 0
	if b.Clock == nil || b.First == nil || b.First == b.Last && b.Ran == 0 && b.First.Spent == 0 {
		return stopwatch{}
	}
	if began == 0 {
		return stopwatch{b, b.Clock(), b.Ran}
	}
	return stopwatch{b, began, -1} // the caller may have evicted keys since then
}

// start precedes a call that is known to need a time of its own. If that shows only afterwards, its time includes the
// quick calls since the last look.
func (w *stopwatch) start() {
	if b := w.batch; b != nil && w.ran != b.Ran {
		w.last = b.Clock()
	}
}

// pause follows a slice of a call.
func (w *stopwatch) pause(c *Call) {
	if b := w.batch; b != nil {
		now := b.Clock()
		spent := max(now-w.last, 1) // 0 would mean that the call has no time
		c.Spent += spent
		b.Timing.Spent += spent
		c.laborious, w.last = true, now
	}
}

// stop follows a complete call that Batch.Ran does not count yet.
func (w *stopwatch) stop(c *Call) {
	if b := w.batch; b != nil {
		w.pause(c)
		b.Timing.Calls++
		w.ran = b.Ran + 1
	}
}
