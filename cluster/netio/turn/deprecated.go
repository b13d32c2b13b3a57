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

// Heard does nothing. Callers used it to record a turn that had only peer or disk events.
//
// Deprecated: Such turns do not change the pace.
func (p *Pace) Heard(time.Duration) {}

// Lingered is the same as Slept.
//
// Deprecated: Use Slept.
func (p *Pace) Lingered(from, to time.Duration) { p.Slept(from, to) }
