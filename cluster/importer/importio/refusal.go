package importio

import (
	"context"
	"fmt"
)

// The setting names and the value that FINISH uses to make the source reject all writes with -NOREPLICAS.
const (
	minReplicas = "min-replicas-to-write"
	maxLag      = "min-replicas-max-lag" // 0 disables min-replicas-to-write

	tooManyReplicas = "1000" // more than the source can have
)

// writeSettings holds the values that these settings had before FINISH.
type writeSettings struct{ replicas, lag string }

func (c *sourceConn) writeSettings() (s writeSettings, err error) {
	s.replicas, err = c.setting(minReplicas)
	if err == nil {
		s.lag, err = c.setting(maxLag)
	}
	return s, err
}

// refuseWrites makes the source reject all writes.
func (c *sourceConn) refuseWrites(before writeSettings) error {
	_, err := c.Ask("CONFIG", "SET", minReplicas, tooManyReplicas)
	if err == nil && before.lag == "0" {
		_, err = c.Ask("CONFIG", "SET", maxLag, "10")
	}
	return err
}

// allowWrites undoes refuseWrites.
func (c *sourceConn) allowWrites(before writeSettings) error {
	_, err := c.Ask("CONFIG", "SET", minReplicas, before.replicas)
	if err == nil && before.lag == "0" {
		_, err = c.Ask("CONFIG", "SET", maxLag, before.lag)
	}
	return err
}

// undoRefusal re-enables writes on the source after FINISH has failed. It returns cause, annotated with whether that
// worked.
func (m *importing) undoRefusal(c *sourceConn, before writeSettings, cause error) error {
	if c.allowWrites(before) != nil && m.redialToAllowWrites(before) != nil {
		return fmt.Errorf("%w; the source may refuse writes until you send CONFIG SET %s %s there",
			cause, minReplicas, before.replicas)
	}
	return fmt.Errorf("%w; the source has refused writes meanwhile, and accepts them again", cause)
}

// redialToAllowWrites calls allowWrites on a new connection, which works even if the import has been stopped.
func (m *importing) redialToAllowWrites(before writeSettings) error {
	c, err := m.server.Dial(context.WithoutCancel(m.running))
	if err != nil {
		return err
	}
	defer c.Close()
	return (&sourceConn{RedisConn: c}).allowWrites(before)
}
