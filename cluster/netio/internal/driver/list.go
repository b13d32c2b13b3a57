package driver

import (
	"bytes"
	"errors"
	"slices"
	"time"

	"duva/cluster/netio/internal/wire"
	"duva/cluster/origin"
)

// List implements origin.Origin.
func (l *Line) List(glob string, after []byte, done func(keys [][]byte, next []byte, err error)) {
	go func() {
		keys, next, err := l.list(glob, after)
		if err != nil && !errors.Is(err, origin.ErrNoList) {
			err = l.Reason(err)
		}
		done(keys, next, err)
	}()
}

// leastListTime is the time for a page of keys if the timeout is shorter. A table that is not in memory takes longer than one key.
const leastListTime = 10 * time.Second

// list uses an idle connection, or one more than the line allows. It tries again if a connection has been closed meanwhile.
func (l *Line) list(glob string, after []byte) (keys [][]byte, next []byte, err error) {
	for {
		l.mu.Lock()
		c := l.popIdle()
		l.mu.Unlock()
		if c == nil {
			if c, err = l.dial(); err != nil {
				return nil, nil, err
			}
		}
		used := c.Wire().Used
		keys, next, err = c.List(l, glob, after, time.Now().Add(max(l.Settings.Timeout, leastListTime)))
		if !origin.IsOutage(err) || errors.Is(err, origin.ErrNoList) || errors.As(err, &origin.Unnamed{}) {
			l.mu.Lock()
			defer l.mu.Unlock()
			l.pushIdle(c)
			return keys, next, err
		}
		_ = c.Close()
		if !used || errors.Is(err, wire.ErrNoAnswer) {
			return nil, nil, err
		}
	}
}

// PageKeys is the number of rows in a page of a table.
const PageKeys = 1000

// KeysOf returns the keys of rows, which have a column for each star. err is nil or an origin.Unnamed.
func (l *Line) KeysOf(rows [][][]byte) (keys [][]byte, err error) {
	var unnamed origin.Unnamed
	pattern := origin.NewPattern(l.Settings.Pattern)
	for _, row := range rows {
		key := pattern.Key(row)
		if stars, _ := pattern.Match(nil, key); slices.EqualFunc(stars, row, bytes.Equal) {
			keys = append(keys, key)
		} else {
			unnamed.Keys = append(unnamed.Keys, key)
		}
	}
	if unnamed.Keys != nil {
		return keys, unnamed
	}
	return keys, nil
}
