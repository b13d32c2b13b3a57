package cache

// Follow makes the calls of a batch take effect when they run, not when they have arrived. now is the present time,
// and Run reads the clock again after each call that may have taken long. The calls of a transaction keep one time.
// Batches that run with a log entry must not follow a clock.
func (b *Batch) Follow(now Millis, clock func() Millis) {
	b.time, b.now = now, clock
	b.retime(b.First)
}

// Unfollow ends the effect of Follow.
func (b *Batch) Unfollow() { b.now = nil }

// retime gives the time of the batch to a call and those behind it. A call that has begun keeps its time, unless it is
// only being prepared for a transaction.
func (b *Batch) retime(c *Call) {
	for ; c != nil && c.Now < b.time; c = c.Next {
		if c.Job == nil || b.Whole {
			c.Now = b.time
		}
	}
}
