package driver

import (
	"bytes"
	"errors"
	"slices"
	"time"

	"duva/cluster/origin"
)

// List implements origin.Origin.
func (l *Line) List(glob string, after []byte, done func(keys [][]byte, next []byte, err error)) {
	var keys [][]byte
	var next []byte
	var refused error
	list := func(c Conn, deadline time.Time) (err error) {
		keys, next, err = c.List(l, glob, after, deadline)
		if !origin.IsOutage(err) || errors.Is(err, origin.ErrNoList) || errors.As(err, &origin.Unnamed{}) {
			refused, err = err, nil
		}
		return err
	}
	l.addTask(max(l.Settings.Timeout, leastListTime), list, func(err error) {
		if err != nil {
			done(nil, nil, err)
		} else {
			done(keys, next, refused)
		}
	})
}

// leastListTime is the time for a page of keys if the timeout is shorter. A table that is not in memory takes longer than one key.
const leastListTime = 10 * time.Second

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
