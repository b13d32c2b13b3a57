package logs

import (
	"sync"
	"time"
)

// The shortest time between two lines about the same kind of event. It doubles with each line while the events continue.
const (
	leastPause = time.Second
	mostPause  = time.Minute
)

// Seldom limits the log lines about events that any client can cause, such as failed connections. It allows one line a
// second at first, and one a minute if the events continue. Each has the number of events since the last line. The zero value is
// ready, and several goroutines may use it.
//
//	if n := s.resets.Count(time.Now()); n > 0 {
//		log.Info("connection lost", "reason", err, "clients", n)
//	}
type Seldom struct {
	mu    sync.Mutex
	last  time.Time // the time of the last line
	pause time.Duration
	count int // the number of events since then
}

// Count counts an event. If a line is due, it returns the number of events since the last line, otherwise 0.
func (s *Seldom) Count(now time.Time) (events int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.count++
	passed := now.Sub(s.last)
	if passed < s.pause {
		return 0
	}
	if passed > 2*s.pause { // nothing has happened for a while
		s.pause = leastPause
	} else {
		s.pause = min(2*s.pause, mostPause)
	}
	events, s.count, s.last = s.count, 0, now
	return events
}
