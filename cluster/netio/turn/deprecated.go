package turn

import "time"

// Linger means waiting in the kernel for at most LingerTime.
//
// Deprecated: Pace.Turn never returns it, because the timeout costs more than a sleep.
const Linger = Sleep + 1

// LingerTime is the maximum duration of Linger.
//
// Deprecated: A loop never lingers.
const LingerTime = time.Millisecond

// Heard reports a turn that had only peer or disk events.
//
// Deprecated: Such turns do not change the pace.
func (p *Pace) Heard(time.Duration) {}

// Lingered reports that the loop has lingered.
//
// Deprecated: Use Slept.
func (p *Pace) Lingered(from, to time.Duration) { p.Slept(from, to) }
