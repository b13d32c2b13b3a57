package postgres

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"time"

	"duva/cluster/internal/origincache/driver"
	"duva/cluster/internal/outbound"
	"duva/cluster/origin"
	"duva/cluster/origin/pgwire"
)

// The question how far a standby has come is repeated after a pause that doubles between these limits.
const (
	minReplayPause = time.Millisecond
	maxReplayPause = 50 * time.Millisecond
)

var errStandbyBehind = origin.Refused{Reason: "the standby has not replayed a recent change within the timeout; " +
	"raise the option timeout, or load from the primary"}

// Load implements driver.Conn. A standby loads a key only when it has replayed the last reported change of that key.
// Later changes do not matter, because their reports outdate the load.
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

// askReplayed returns the position up to which the server has replayed the log. A promoted one has all that remains.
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
