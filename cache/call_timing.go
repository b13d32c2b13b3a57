package cache

import "time"

// Run times a call individually only if the call can be slow. Reading the clock costs as much as a GET, so quick calls
// share whatever remains of their batch's time instead. A call is quick if its command is quick, its arguments and
// reply are short, and it ran into no expensive work. A batch with a single call needs no extra clock read either,
// because the call's time is the batch's time.

// Timing summarizes the calls in a batch that were timed individually.
type Timing struct {
	Calls int           // how many of the calls in Batch.Ran were timed
	Spent time.Duration // how much of Batch.Spent those calls took

	// Began lets Run's caller pass in a current reading of Batch.Clock if it already has one. Run resets it to 0.
	Began time.Duration
}

// pace says whether a command can be slow even when its arguments and reply are short.
type pace uint8

const (
	anyPace     pace = iota
	mostlyQuick      // quick unless it has to decompress a value, update a search index or trim many stream entries
	alwaysQuick
)

const (
	quickBytes    = 4 << 10 // limit on a quick call's arguments after the first, and separately on its reply
	argumentBytes = 128     // added to the length of each argument
)

func (c *Command) derivePace() pace {
	readsOrPops := c.Flags&ReadOnly != 0 || c.Has(Pops)
	switch {
	// EXEC: its queued commands are separate calls
	case c.Flags&SkipSlowlog != 0 && c.Categories&CategoryTransaction != 0:
		return alwaysQuick
	case c.Long || c.Flags&Module != 0 && !c.Has(Brief) || c.FirstKey == 0:
		return anyPace
	case c.Has(GetsStrings) || c.hasPrivate(setsStrings):
		return alwaysQuick
	// String commands are excluded because DIGEST, although flagged Fast, reads the whole value.
	case c.Has(Brief), c.Flags&Fast != 0 && readsOrPops && c.Group != "string":
		return mostlyQuick
	}
	return anyPace
}

// seemsQuick reports whether a call that has not run yet looks quick, judging by its command and arguments.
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

// noteLabor is called after a mostlyQuick command has run outside a script. If the command decompressed a value or may
// have updated a search index, it sets Call.laborious so that the call is timed individually.
func (s *Space) noteLabor(c *Call) {
	for i := range c.Keys {
		st := s.store(&c.Keys[i])
		if st.compression != nil && st.compression.begun || st.indexes != nil && c.Cmd.Flags&Write != 0 {
			c.laborious = true
		}
	}
}

// noteWork is called when a command reports work. The types in dataTypes report even a little, so they can have Brief
// commands that are slow now and then, such as a CF.DEL that compacts its filter.
func (c *Call) noteWork(work Work) {
	const quickWork = 32 * copyWork
	if work >= quickWork && c.Cmd.dataType != nil {
		c.laborious = true
	}
}

// stopwatch times the calls of one Run.
type stopwatch struct {
	batch *Batch        // nil if there is no clock, or if the batch's own time is sufficient
	last  time.Duration // the most recent clock reading
	ran   int           // if Batch.Ran equals this, no call has run since that reading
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
	// The caller may have evicted keys since it read the clock, so -1 forces stopwatch.start to read it again.
	return stopwatch{b, began, -1}
}

// start is called before a call that is known to need its own timing. If the need only becomes clear afterwards, the
// call's time also includes the quick calls since the last clock reading.
func (w *stopwatch) start() {
	if b := w.batch; b != nil && w.ran != b.Ran {
		w.last = b.Clock()
	}
}

// pause is called after each slice of a call (a long call runs in several), and charges the elapsed time to the call.
func (w *stopwatch) pause(c *Call) {
	if b := w.batch; b != nil {
		now := b.Clock()
		spent := max(now-w.last, 1) // 0 would mean that the call was not timed
		c.Spent += spent
		b.Timing.Spent += spent
		c.laborious, w.last = true, now
	}
}

// stop is called when an individually timed call completes, before it is counted in Batch.Ran.
func (w *stopwatch) stop(c *Call) {
	if b := w.batch; b != nil {
		w.pause(c)
		b.Timing.Calls++
		w.ran = b.Ran + 1
	}
}
