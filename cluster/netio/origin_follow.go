package netio

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"time"

	"duva/cluster/origin"
	"duva/cluster/origin/pgwire"
	"duva/resp"
)

const (
	followPulse = 2 * time.Second // a silent connection is tested after this time, and dead after another one
	followCheck = time.Second     // between two checks of the triggers while notices arrive
	followAgain = time.Second     // from the end of a connection to the next one
)

// Follow implements origin.Origin. It has a connection of its own.
func (l *originLine) Follow(f origin.Follower) {
	go func() {
		for l.running.Err() == nil {
			c, err := l.listen()
			if err == nil {
				err = c.follow(l, f)
				c.close()
			}
			if l.running.Err() == nil {
				f.Lost(l.reason(err))
			}
			sleep(l.running, followAgain)
		}
	}()
}

// await calls a method of an origin.Follower and waits until it is done.
func await(call func(done func())) {
	done := make(chan struct{})
	call(func() { close(done) })
	<-done
}

// readNotices calls read again and again until the connection fails. It calls ping if the connection is silent. until sets the
// deadline of the next read or ping.
func readNotices(until func(time.Time) error, read, ping func() error) error {
	for silent := false; ; {
		if err := until(time.Now().Add(followPulse)); err != nil {
			return err
		}
		err := read()
		switch {
		case err == nil:
			silent = false
		case !errors.Is(err, errNoAnswer) || silent:
			return err
		default:
			silent = true
			if err := until(time.Now().Add(followPulse)); err != nil {
				return err
			}
			if err := ping(); err != nil {
				return err
			}
		}
	}
}

// follow implements originConn with CLIENT TRACKING.
func (c *redisConn) follow(l *originLine, f origin.Follower) (err error) {
	prefix, _, _ := strings.Cut(l.text, "*")
	c.out = resp.AppendCommandString(c.out[:0], "HELLO", "3")
	c.out = resp.AppendCommandString(c.out, "CLIENT", "TRACKING", "ON", "BCAST", "NOLOOP", "PREFIX", prefix)
	if err := c.begin(c.out, 2, time.Now().Add(originConnect)); err != nil {
		return err
	}
	link := &redisLink{conn: c}
	l.setLink(link)
	defer func() {
		l.setLink(nil)
		link.end(err)
	}()
	await(f.Began)
	read := func() error {
		v, err := c.reply()
		switch {
		case err != nil:
			return err
		case v.Kind != resp.KindPush && string(v.Text) != "PONG":
			return link.reply(v)
		case v.Kind != resp.KindPush || len(v.List) != 2 || string(v.List[0].Text) != "invalidate":
			return nil
		}
		if v.List[1].Null { // FLUSHALL
			await(f.Began)
			return nil
		}
		var keys [][]byte
		for _, key := range v.List[1].List {
			keys = append(keys, append([]byte(nil), key.Text...))
		}
		await(func(done func()) { f.Changed(keys, done) })
		return nil
	}
	until := func(t time.Time) error { // stores have their own deadlines
		_ = c.SetReadDeadline(t)
		return l.running.Err()
	}
	ping := resp.AppendCommandString(nil, "PING")
	return readNotices(until, read, func() error {
		_ = c.SetWriteDeadline(time.Now().Add(followPulse))
		_, err := c.Write(ping)
		return originReason(err)
	})
}

// follow implements originConn with LISTEN. The notices come from triggers: see pgwire.Triggers.
func (c *postgresConn) follow(l *originLine, f origin.Follower) error {
	if c.pooled {
		if err := c.tryNotices(); err != nil {
			return err
		}
	}
	deadline := time.Now().Add(originConnect)
	ready, refused, err := c.prepare(l.source, deadline)
	if refused != nil || err != nil {
		return errors.Join(refused, err)
	}
	listen := pgwire.NewListen(ready, l.text)
	if err := c.talk(listen, func() time.Time { return deadline }); err != nil {
		return err
	}
	if listen.Err != nil {
		return listen.Err
	}
	began, gap, checked := true, "", time.Now()
	check := func() error {
		checked = time.Now()
		return c.send(listen.AppendCheck(c.out[:0]), checked.Add(followPulse))
	}
	read := func() error {
		keys, all, used, err := listen.Notices(c.in)
		if err != nil {
			return err
		}
		c.in = append(c.in[:0], c.in[used:]...)
		switch {
		case all || began || gap != "" && listen.Gap == nil:
			began, gap = false, ""
			await(f.Began)
		case len(keys) > 0:
			await(func(done func()) { f.Changed(keys, done) })
		}
		if listen.Err != nil {
			return listen.Err
		}
		if listen.Gap != nil && listen.Gap.Error() != gap {
			gap = listen.Gap.Error()
			f.Lost(listen.Gap)
		}
		if len(keys) > 0 && time.Since(checked) > followCheck {
			if err := check(); err != nil {
				return err
			}
		}
		return c.more()
	}
	return readNotices(c.until, read, check)
}

var errPooledNotices = errors.New("notices do not arrive, as behind PgBouncer in transaction mode; give the option follow a URL that leads to the database itself")

// tryNotices returns an error unless a notice from another connection arrives on this one.
func (c *postgresConn) tryNotices() error {
	if err := c.run(pgwire.TrialListen, time.Now().Add(originConnect)); err != nil {
		return err
	}
	other, err := c.pool.dialAddress(c.at, "any")
	if err != nil {
		return err
	}
	defer other.close()
	if err := other.run(pgwire.TrialNotify, time.Now().Add(originConnect)); err != nil {
		return err
	}
	err = c.until(time.Now().Add(followPulse))
	for arrived := false; err == nil && !arrived; {
		if _, arrived, _, err = pgwire.Notices(c.in); err == nil && !arrived {
			err = c.more()
		}
	}
	if errors.Is(err, errNoAnswer) {
		err = errPooledNotices
	}
	return cmp.Or(err, c.run(pgwire.TrialEnd, time.Now().Add(originConnect)))
}

// Triggers implements origin.Origin.
func (l *originLine) Triggers(done func(sql string, err error)) {
	go func() { done(l.triggers()) }()
}

func (l *originLine) triggers() (sql string, err error) {
	c, err := l.dial()
	if err != nil {
		return "", l.reason(err)
	}
	defer c.close()
	p, ok := c.(*postgresConn)
	if !ok {
		return "", origin.ErrNoTriggers
	}
	ready, refused, err := p.prepare(l.source, time.Now().Add(originConnect))
	if refused != nil || err != nil {
		return "", errors.Join(refused, err)
	}
	if sql = pgwire.Triggers(ready, l.text); sql == "" {
		return "", fmt.Errorf("%w; send the keys with pg_notify('%s', key)", origin.ErrNoTriggers, pgwire.Channel)
	}
	return sql, nil
}
