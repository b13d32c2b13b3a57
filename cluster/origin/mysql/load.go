package mysql

import (
	"bytes"
	"errors"
	"slices"
	"time"

	"duva/cluster/internal/sliceutil"
	"duva/cluster/origin"
	"duva/cluster/origin/driver"
	"duva/cluster/origin/mysql/mytable"
	"duva/cluster/origin/mysql/mywire"
)

// Load implements driver.Conn.
func (c *conn) Load(batch []*driver.Load) (rest []*driver.Load, err error) {
	known := c.described[batch[0].Origin]
	desc, err := c.describe(batch[0].Origin, known.ageFor(batch), batch[0].Deadline)
	if refusal, ok := errors.AsType[origin.Refused](mytable.Classify(err)); ok {
		driver.Fail(batch, nil, origin.Unreadable(refusal))
		return nil, nil
	} else if err != nil {
		return batch, err
	}
	batch[0].Origin.SetPresets(desc.Presets)
	rest = make([]*driver.Load, 0, len(batch))
	for _, load := range batch {
		load.Origin.NoteKey(load.Key)
		if desc.MayExist(load.Key.Stars) {
			rest = append(rest, load)
		} else {
			load.Done(origin.Found{Unasked: true}, nil)
		}
	}
	if len(rest) > 1 && desc.HasTable() {
		rest, err = c.loadTogether(desc, rest)
	}
	requests := sliceutil.Map(rest, func(load *driver.Load) mytable.Request { return desc.Get(load.Key.Stars) })
	var doubts, again []*driver.Load
	for len(rest) > 0 && err == nil {
		_, err = c.pipeline(requests[len(requests)-len(rest):], rest[0].Deadline, func(r mywire.Result, refusal error) {
			switch {
			case refusal == nil && desc.NeedsRecheck(r):
				doubts = append(doubts, rest[0])
			case desc == known && mytable.Outdated(refusal):
				again = append(again, rest[0])
			default:
				c.complete(desc, rest[0], r, refusal)
			}
			rest = rest[1:]
		})
	}
	for _, d := range doubts {
		if err == nil {
			err = c.loadChecked(desc, d)
		}
		if err != nil {
			rest = slices.Insert(rest, 0, d)
		}
	}
	c.Used = c.Used || err == nil
	if err == nil && again != nil {
		delete(c.described, again[0].Origin)
		return c.Load(again)
	}
	return append(again, rest...), err
}

// loadTogether loads several rows of a table per query. The server sends each query's reply separately, so an extra
// query costs both sides more than an extra row. It returns the unfinished loads. These include the loads of any query
// that failed or raised a warning, since only separate queries show which key caused it.
func (c *conn) loadTogether(desc *describedOrigin, loads []*driver.Load) (rest []*driver.Load, err error) {
	var groups [][]*driver.Load
	var requests []mytable.Request
	for len(loads) > 0 {
		group := firstGroup(loads)
		wildcards := make([][]byte, 0, 2*len(group)*len(group[0].Key.Stars))
		for _, load := range group {
			wildcards = append(wildcards, load.Key.Stars...)
		}
		groups, requests, loads = append(groups, group), append(requests, desc.GetAll(wildcards)), loads[len(group):]
	}
	for len(groups) > 0 && err == nil {
		_, err = c.pipeline(requests, groups[0][0].Deadline, func(r mywire.Result, refusal error) {
			for _, load := range groups[0] {
				if refusal == nil && r.Warnings == 0 {
					c.complete(desc, load, r, nil)
				} else {
					rest = append(rest, load)
				}
			}
			groups, requests = groups[1:], requests[1:]
		})
	}
	return append(rest, slices.Concat(groups...)...), err
}

// firstGroup returns the leading loads that can share a query. Their keys are distinct, so that no two results share
// memory.
func firstGroup(loads []*driver.Load) []*driver.Load {
	for i, load := range loads {
		sameKey := func(l *driver.Load) bool { return bytes.Equal(l.Key.Name, load.Key.Name) }
		if i == mytable.MaxKeys || slices.ContainsFunc(loads[:i], sameKey) {
			return loads[:i]
		}
	}
	return loads
}

// complete reports the result of a load.
func (c *conn) complete(desc *describedOrigin, load *driver.Load, result mywire.Result, refusal error) {
	switch {
	case refusal == nil:
		load.Done(desc.Found(result, load.Key.Stars, desc.now()))
	case desc.IsInvalidKey(refusal, load.Key.Stars):
		load.Done(origin.Found{}, nil)
	default:
		delete(c.described, load.Origin)
		load.Done(origin.Found{}, mytable.Classify(refusal))
	}
}

// loadChecked completes a load whose query raised a warning, unless the connection fails.
func (c *conn) loadChecked(desc *describedOrigin, load *driver.Load) error {
	if !desc.knowsRepeated {
		if err := c.findRepeated(desc, &load.Origin.Settings); err != nil {
			return err
		}
	}
	s := &session{conn: c, deadline: load.Deadline}
	if result, err := desc.Recheck(s.run, load.Key.Stars); s.broken == nil {
		c.complete(desc, load, result, err)
	}
	return s.broken
}

// List implements driver.Conn by paging through the table's primary key.
func (c *conn) List(o *driver.Origin, _ string, after []byte, end time.Time) (keys [][]byte, next []byte, err error) {
	desc, err := c.describe(o, ageForLoads, end)
	if err != nil {
		return nil, nil, mytable.Classify(err)
	}
	wildcards, next, err := desc.List((&session{conn: c, deadline: end}).run, after, driver.PageKeys)
	if err != nil {
		return nil, nil, mytable.Classify(err)
	}
	keys, err = o.KeysOf(wildcards)
	return keys, next, err
}
