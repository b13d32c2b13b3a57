package mysql

import (
	"errors"
	"slices"
	"time"

	"duva/cluster/netio/internal/driver"
	"duva/cluster/netio/internal/driver/mysql/mytable"
	"duva/cluster/netio/internal/driver/mysql/mywire"
	"duva/cluster/origin"
)

// Load implements driver.Conn.
func (c *conn) Load(batch []*driver.Load) (rest []*driver.Load, err error) {
	known := c.described[batch[0].Line]
	line, err := c.describe(batch[0].Line, ageForLoads, batch[0].Deadline)
	if refusal, ok := errors.AsType[origin.Refused](mytable.Verdict(err)); ok {
		driver.Fail(batch, nil, origin.Unreadable(refusal))
		return nil, nil
	} else if err != nil {
		return batch, err
	}
	rest, requests := make([]*driver.Load, 0, len(batch)), make([]mytable.Request, 0, len(batch))
	for _, load := range batch {
		if line.MayExist(load.Key.Stars) {
			rest, requests = append(rest, load), append(requests, line.Get(load.Key.Stars))
		} else {
			load.Done(origin.Found{Unasked: true}, nil)
		}
	}
	var doubts, again []*driver.Load
	for len(rest) > 0 && err == nil {
		_, err = c.pipeline(requests[len(requests)-len(rest):], rest[0].Deadline, func(r mywire.Result, refusal error) {
			switch {
			case refusal == nil && line.Doubts(r):
				doubts = append(doubts, rest[0])
			case line == known && mytable.Outdated(refusal):
				again = append(again, rest[0])
			default:
				c.complete(line, rest[0], r, refusal)
			}
			rest = rest[1:]
		})
	}
	for _, d := range doubts {
		if err == nil {
			err = c.settle(line, d)
		}
		if err != nil {
			rest = slices.Insert(rest, 0, d)
		}
	}
	c.Used = c.Used || err == nil
	if err == nil && again != nil {
		delete(c.described, again[0].Line)
		return c.Load(again)
	}
	return append(again, rest...), err
}

// complete reports the result of a load.
func (c *conn) complete(line *describedLine, load *driver.Load, result mywire.Result, refusal error) {
	switch {
	case refusal == nil:
		load.Done(line.Found(result, load.Key.Stars, line.now()))
	case line.Misfit(refusal, load.Key.Stars):
		load.Done(origin.Found{}, nil)
	default:
		delete(c.described, load.Line)
		load.Done(origin.Found{}, mytable.Verdict(refusal))
	}
}

// settle completes a doubtful load, unless the connection fails.
func (c *conn) settle(line *describedLine, load *driver.Load) error {
	s := &session{conn: c, deadline: load.Deadline}
	if result, err := line.Settle(s.run, load.Key.Stars); s.broken == nil {
		c.complete(line, load, result, err)
	}
	return s.broken
}

// List implements driver.Conn with the primary key of the table.
func (c *conn) List(l *driver.Line, _ string, after []byte, end time.Time) (keys [][]byte, next []byte, err error) {
	line, err := c.describe(l, ageForLoads, end)
	if err != nil {
		return nil, nil, mytable.Verdict(err)
	}
	stars, next, err := line.List((&session{conn: c, deadline: end}).run, after, driver.PageKeys)
	if err != nil {
		return nil, nil, mytable.Verdict(err)
	}
	keys, err = l.KeysOf(stars)
	return keys, next, err
}
