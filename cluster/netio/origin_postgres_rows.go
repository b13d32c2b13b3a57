package netio

import (
	"time"

	"duva/cluster/origin"
	"duva/cluster/origin/pgwire"
)

// readBack sets the Row of the stored writes that differ from their rows. These are loads of their own after the commit, because the
// answers to a transaction have to be small: see pgwire.Stores. The writes are stored whether this succeeds or not.
func (c *postgresConn) readBack(ready *pgwire.Statements, s *originStore) {
	loads, places := &pgwire.Loads{Statements: ready}, map[string]int{}
	for i := range s.writes {
		w := &s.writes[i]
		if _, known := places[string(w.Name)]; w.Differs && !known {
			places[string(w.Name)], loads.Keys = len(loads.Keys), append(loads.Keys, w.Key)
		}
	}
	if loads.Keys == nil {
		return
	}
	if c.talk(loads, func() time.Time { return s.deadline }) != nil {
		go c.cancel()
		c.opened = time.Time{} // so the pool closes the connection
		return
	}
	rows := make([]*origin.Found, len(loads.Answers))
	for i, a := range loads.Answers {
		if a.Err == nil {
			rows[i] = &a.Found
		}
	}
	for i := range s.writes {
		if at, ok := places[string(s.writes[i].Name)]; ok {
			s.writes[i].Differs, s.writes[i].Row = true, rows[at]
		}
	}
}
