// Package redis is the origin driver for Redis and compatible servers. Keys have the same names in the origin as in the
// cache. They are loaded with PTTL and DUMP, so any type works.
package redis

import (
	"context"
	"strings"
	"time"

	"duva/cluster/netio/outbound"
	"duva/cluster/origin"
	"duva/cluster/origin/driver"
	"duva/resp"
)

// Driver is the driver.Driver for URLs in redis-cli's format.
func Driver(running context.Context, url string) (driver.Dialer, error) {
	s, err := outbound.ParseRedisURL(url)
	return func() (driver.Conn, error) {
		c, err := s.Dial(running)
		if err != nil {
			return nil, err
		}
		return &conn{c, s.Database}, nil
	}, err
}

// conn implements driver.Conn.
type conn struct {
	*outbound.RedisConn
	database int // from the URL
}

// Triggers implements driver.Conn.
func (*conn) Triggers(*driver.Origin) (string, error) { return "", origin.ErrNoTriggers }

// Load implements driver.Conn.
func (c *conn) Load(batch []*driver.Load) (rest []*driver.Load, err error) {
	c.Out = c.Out[:0]
	for _, l := range batch {
		c.Out = outbound.AppendFetch(c.Out, "DUMP", l.Key.Name)
	}
	if err := c.Send(c.Out, batch[0].Deadline); err != nil {
		return batch, err
	}
	for i, l := range batch {
		if err := c.Until(l.Deadline); err != nil {
			return batch[i:], err
		}
		found, keyErr, err := c.ReadFetch()
		if err != nil {
			return batch[i:], err
		}
		l.Done(found, keyErr)
		c.Used = true
	}
	c.Tidy()
	return nil, nil
}

// List implements driver.Conn with SCAN.
func (c *conn) List(_ *driver.Origin, glob string, after []byte,
	deadline time.Time) (keys [][]byte, next []byte, err error) {
	if after == nil {
		after = []byte("0")
	}
	c.Out = resp.AppendCommand(c.Out[:0],
		[]byte("SCAN"), after, []byte("MATCH"), []byte(glob), []byte("COUNT"), []byte("1000"))
	if err := c.Send(c.Out, deadline); err != nil {
		return nil, nil, err
	}
	v, err := c.Reply()
	switch {
	case err != nil:
		return nil, nil, err
	case v.Err() != "":
		return nil, nil, outbound.RedisError(v.Err())
	case len(v.List) != 2:
		return nil, nil, outbound.ErrUnexpected
	}
	for _, key := range v.List[1].List {
		keys = append(keys, append([]byte(nil), key.Text...))
	}
	if next = append(next, v.List[0].Text...); string(next) == "0" {
		next = nil
	}
	return keys, next, nil
}

// Follow implements driver.Conn with CLIENT TRACKING.
func (c *conn) Follow(feed *driver.Feed) (err error) {
	o := feed.Origins[0]
	f := feed.Follower(o)
	if f == nil {
		return origin.ErrClosed
	}
	prefix, _, _ := strings.Cut(o.Settings.Pattern, "*")
	for _, command := range [][]string{
		{"HELLO", "3"},
		{"CLIENT", "TRACKING", "ON", "BCAST", "NOLOOP", "PREFIX", prefix},
	} {
		if _, err := c.Ask(command...); err != nil {
			return err
		}
	}
	tracking := &trackingConn{conn: c}
	o.DivertStores(tracking.store)
	feed.DivertBarriers(tracking.barrier)
	defer func() {
		o.DivertStores(nil)
		tracking.end(err)
	}()
	driver.Await(f.Began)
	read := func() error {
		v, err := c.Reply()
		switch {
		case err != nil:
			return err
		case v.Kind != resp.KindPush && string(v.Text) == barrierText:
			return tracking.completeBarrier()
		case v.Kind != resp.KindPush && string(v.Text) != "PONG":
			return tracking.reply(v)
		case v.Kind != resp.KindPush || len(v.List) != 2 || string(v.List[0].Text) != "invalidate":
			return nil
		}
		if v.List[1].Null { // after FLUSHALL or FLUSHDB, any key may have changed
			driver.Await(f.Began)
			return nil
		}
		var keys [][]byte
		for _, key := range v.List[1].List {
			keys = append(keys, append([]byte(nil), key.Text...))
		}
		driver.Await(func(done func()) { f.Changed(keys, done) })
		return nil
	}
	until := func(t time.Time) error { // only the read deadline: stores set their own write deadlines
		_ = c.SetReadDeadline(t)
		return c.Running.Err()
	}
	ping := resp.AppendCommandString(nil, "PING")
	return driver.ReadNotices(until, read, func() error {
		_ = c.SetWriteDeadline(time.Now().Add(driver.PingPeriod))
		_, err := c.Write(ping)
		return outbound.Reason(err)
	})
}
