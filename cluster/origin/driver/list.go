package driver

import (
	"bytes"
	"cmp"
	"errors"
	"slices"
	"time"

	"duva/cluster/origin"
)

// List implements origin.Origin.
func (o *Origin) List(glob string, after []byte, done func(keys [][]byte, next []byte, err error)) {
	var keys [][]byte
	var next []byte
	list := func(c Conn, deadline time.Time) (err error) {
		keys, next, err = c.List(o, glob, after, deadline)
		return err
	}
	o.addListing(list, func(refused, err error) {
		if err != nil {
			done(nil, nil, err)
		} else {
			done(keys, next, refused)
		}
	})
}

// addListing queues a listing task. If the origin refuses the task, done receives the reason as its first argument, and
// the connection stays open.
func (o *Origin) addListing(list func(Conn, time.Time) error, done func(refused, err error)) {
	var refused error
	task := func(c Conn, deadline time.Time) error {
		err := list(c, deadline)
		if !origin.IsOutage(err) || errors.Is(err, origin.ErrNoList) || errors.As(err, &origin.Unnamed{}) {
			refused, err = err, nil
		}
		return err
	}
	o.addTask(max(o.Settings.Timeout, minListTimeout), task, func(err error) {
		if err != nil {
			done(nil, err)
		} else {
			done(refused, nil)
		}
	})
}

// databasesConn is a Conn to a server with numbered databases, such as Redis. An origin uses only one of them.
type databasesConn interface {
	OtherDatabases(deadline time.Time) ([]int, error)
	ListIn(db int, glob string, after []byte, deadline time.Time) (keys [][]byte, next []byte, err error)
}

// OtherDatabases returns the server's databases that may hold keys, except the origin's own.
func (o *Origin) OtherDatabases(done func(numbers []int, err error)) {
	var numbers []int
	list := func(c Conn, deadline time.Time) (err error) {
		if server, ok := c.(databasesConn); ok {
			numbers, err = server.OtherDatabases(deadline)
		}
		return err
	}
	o.addListing(list, func(refused, err error) { done(numbers, cmp.Or(err, refused)) })
}

// ListIn is List for one of the OtherDatabases.
func (o *Origin) ListIn(db int, glob string, after []byte, done func(keys [][]byte, next []byte, err error)) {
	var keys [][]byte
	var next []byte
	list := func(c Conn, deadline time.Time) (err error) {
		keys, next, err = c.(databasesConn).ListIn(db, glob, after, deadline)
		return err
	}
	o.addListing(list, func(refused, err error) { done(keys, next, cmp.Or(err, refused)) })
}

// minListTimeout is the minimum timeout for a page of keys, which may take much longer than one key if the table is not
// in memory.
const minListTimeout = 10 * time.Second

// PageKeys is the number of rows in a page of a table.
const PageKeys = 1000

// KeysOf returns the key for each row, which has one column per wildcard in the pattern. If some keys would not map
// back to their rows, it returns those in an origin.Unnamed error instead.
func (o *Origin) KeysOf(rows [][][]byte) (keys [][]byte, err error) {
	var unnamed origin.Unnamed
	pattern := origin.NewPattern(o.Settings.Pattern)
	for _, row := range rows {
		key := pattern.Key(row)
		if wildcards, _ := pattern.Match(nil, key); slices.EqualFunc(wildcards, row, bytes.Equal) {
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
