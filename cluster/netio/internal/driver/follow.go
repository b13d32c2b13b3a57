package driver

import (
	"errors"
	"time"

	"duva/cluster/netio/internal/wire"
)

const (
	PingPeriod  = 2 * time.Second // a silent connection is tested after this time, and dead after another one
	followAgain = time.Second     // from the end of a connection to the next one
)

// Await calls a method of an origin.Follower and waits until it is done.
func Await(call func(done func())) {
	done := make(chan struct{})
	call(func() { close(done) })
	<-done
}

// ReadNotices calls read again and again until the connection fails. It calls ping if the connection is silent. until sets the
// deadline of the next read or ping.
func ReadNotices(until func(time.Time) error, read, ping func() error) error {
	for silent := false; ; {
		if err := until(time.Now().Add(PingPeriod)); err != nil {
			return err
		}
		err := read()
		switch {
		case err == nil:
			silent = false
		case !errors.Is(err, wire.ErrNoAnswer) || silent:
			return err
		default:
			silent = true
			if err := until(time.Now().Add(PingPeriod)); err != nil {
				return err
			}
			if err := ping(); err != nil {
				return err
			}
		}
	}
}

// Triggers implements origin.Origin.
func (l *Line) Triggers(done func(sql string, err error)) {
	go func() {
		c, err := l.dial()
		if err != nil {
			done("", l.Reason(err))
			return
		}
		defer c.Close()
		done(c.Triggers(l))
	}()
}
