package postgres

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"time"

	"duva/cluster/netio/outbound"
	"duva/cluster/origin"
	"duva/cluster/origin/driver"
	"duva/cluster/origin/postgres/pgwire"
)

// Polling for a standby's replay position backs off exponentially between these limits.
const (
	minReplayPause = time.Millisecond
	maxReplayPause = 50 * time.Millisecond
)

var errStandbyBehind = origin.Refused{Reason: "the standby has not replayed a recent change within the timeout; " +
	"raise the option timeout, or load from the primary"}

// Load implements driver.Conn. On a standby, it waits until the key's last reported change has been replayed. Later
// changes don't matter, because reporting them invalidates the load.
func (c *conn) Load(batch []*driver.Load) (rest []*driver.Load, err error) {
	if !c.standby || !batch[0].Origin.Settings.Follow {
		return c.load(batch)
	}
	fences := make(map[*driver.Load]uint64, len(batch))
	for _, l := range batch {
		fences[l] = l.Origin.Fence(l.Key.Name)
	}
	for pause := minReplayPause; ; pause = min(2*pause, maxReplayPause) {
		if c.pooled || slices.ContainsFunc(batch, func(l *driver.Load) bool { return fences[l] > c.replayed }) {
			if c.replayed, err = c.askReplayed(batch[0].Deadline); err != nil {
				return batch, err
			}
		}
		var ready, waiting []*driver.Load
		for _, l := range batch {
			switch {
			case fences[l] <= c.replayed:
				ready = append(ready, l)
			case time.Until(l.Deadline) < 2*pause:
				l.Done(origin.Found{}, errStandbyBehind)
			default:
				waiting = append(waiting, l)
			}
		}
		if ready != nil {
			rest, err = c.load(ready)
		}
		if batch = waiting; batch == nil || err != nil {
			return append(rest, batch...), err
		}
		outbound.Sleep(c.Running, pause)
	}
}

// askReplayed returns the server's WAL replay position. If it has been promoted, nothing is left to wait for, so the
// result is math.MaxUint64.
func (c *conn) askReplayed(deadline time.Time) (uint64, error) {
	q := &pgwire.Query{SQL: "SELECT CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() - '0/0' END"}
	if err := c.run(q, deadline); err != nil || q.Err != nil {
		return 0, cmp.Or(err, q.Err)
	}
	switch text, err := onlyValue(q.Rows); {
	case err != nil:
		return 0, err
	case text == "":
		return math.MaxUint64, nil
	default:
		return strconv.ParseUint(text, 10, 64)
	}
}
