package clustertest

import (
	"slices"
	"strconv"
	"time"

	"duva/cluster/node/nodetest"
	"duva/resp"
)

// stopGrace is the time within which a stopping server's clients must receive their last replies.
const stopGrace = 5 * time.Second

// planStops schedules SIGTERMs during the fault phase in half of the worlds. It must be called before any server
// starts.
func (w *World) planStops() {
	if w.Plan.Faults == 0 || w.OneIn(2) {
		return
	}
	for _, s := range w.servers {
		s.flags = append(s.flags, "--shutdown-delay", strconv.Itoa(100*w.Rand.IntN(3)))
	}
	strike := func() {
		if !w.healing {
			w.anyServer().terminate()
		}
	}
	for range 1 + w.Plan.Faults/4 {
		if w.Plan.Volatile && !w.Plan.Reckless {
			w.After(w.upTo(w.Plan.Duration), func() { w.whenReady(strike) })
		} else {
			w.After(w.upTo(w.Plan.Duration), strike)
		}
	}
}

// terminate stops the process with the same steps as the real server takes on SIGTERM, and restarts it later.
func (s *server) terminate() {
	if !s.up || s.stopping() {
		return
	}
	w := s.w
	w.struck(s, "SIGTERM")
	s.stopped = s.lives
	w.rush()
	s.member.Node.PrepareRestart(0, s.leave)
}

// leave performs the shutdown steps that follow the final snapshots.
func (s *server) leave() {
	w := s.w
	s.member.BeginLeave(func() {
		w.rush()
		s.host.After(w.upTo(rushTime+w.Plan.SyncMax), func() { s.closeLines(w.Elapsed() + stopGrace) })
	})
}

// stopping reports whether the current process has received SIGTERM.
func (s *server) stopping() bool { return s.up && s.stopped == s.lives }

// closeLines shuts down the server's client connections. It ends the process once they have all closed, or at the
// deadline until.
func (s *server) closeLines(until time.Duration) {
	w, life := s.w, s.lives
	for _, l := range s.lines {
		l.line.Shutdown()
	}
	if w.Elapsed() < until && slices.ContainsFunc(s.lines, func(l *line) bool { return !l.line.Ended() }) {
		s.host.After(time.Millisecond, func() { s.closeLines(until) })
		return
	}
	s.member.Node.FlushMessages(func() {
		w.After(0, func() {
			if s.up && s.lives == life {
				s.crash(false)
				s.replaced = s.replaced || w.Plan.Volatile && !w.Plan.Reckless
				s.startLater()
			}
		})
	})
}

// unblock keeps sending CLIENT UNBLOCK until the forwarded command has finished.
func (w *World) unblock(forwarded *line, how string) {
	if forwarded.orphan == nil {
		return
	}
	var l *nodetest.Line
	l = w.connect(forwarded.to, func(nodetest.Reply) {
		l.Close()
		w.After(5*time.Millisecond, func() { w.unblock(forwarded, how) })
	}, func() {})
	l.Relay()
	l.Send(resp.AppendCommandString(nil, "CLIENT", "UNBLOCK", strconv.FormatInt(forwarded.line.ID(), 10), how))
}
