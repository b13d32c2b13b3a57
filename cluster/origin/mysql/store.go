package mysql

import (
	"errors"
	"time"

	"duva/cluster/origin"
	"duva/cluster/origin/driver"
	"duva/cluster/origin/mysql/mytable"
)

// Store implements driver.Conn.
func (c *conn) Store(s *driver.Store) error {
	known := c.described[s.Origin]
	desc, err := c.describe(s.Origin, ageForStores, s.Deadline)
	if refusal, ok := errors.AsType[origin.Refused](mytable.Classify(err)); ok {
		driver.Fail(nil, []*driver.Store{s}, origin.Unwritable(refusal))
		return nil
	} else if err != nil {
		return err
	}
	for _, w := range s.Writes {
		s.Origin.NoteKey(w.Key)
	}
	sess := &session{conn: c, deadline: s.Deadline}
	store := mytable.Store{
		Mapping: desc.Mapping, Session: sess.run, Now: desc.now(),
		Outbox: s.Outbox, From: s.From, To: s.To, Writes: s.Writes,
	}
	failure, err := store.Run()
	if err != nil {
		s.Sent = true
		return err
	}
	if c.Used = true; sess.broken != nil { // the connection failed after the commit
		c.Opened = time.Time{} // make the pool close the connection
	}
	if refusedByServer(failure) {
		delete(c.described, s.Origin)
	}
	if desc == known && mytable.Outdated(failure) {
		return c.Store(s)
	}
	if mytable.ReadOnly(failure) { // after a failover, new connections reach another server
		s.Origin.ReplaceConnections()
	}
	classified := mytable.Classify(failure)
	switch refusal, refused := errors.AsType[origin.Refused](classified); {
	case !refused:
		s.Done(-1, classified)
	case store.Refused < 0 || errors.As(classified, new(origin.Unreadable)):
		driver.Fail(nil, []*driver.Store{s}, origin.Unwritable(refusal))
	default:
		s.Done(store.Refused, classified)
	}
	return nil
}
