package postgres

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"duva/cluster/netio/internal/driver"
	"duva/cluster/netio/internal/wire"
	"duva/cluster/origin"
	"duva/cluster/origin/pgwire"
)

const followCheck = time.Second // between two checks of the triggers while notices arrive

// Follow implements driver.Conn with LISTEN. The notices come from triggers: see pgwire.Triggers.
func (c *conn) Follow(l *driver.Line, f origin.Follower) error {
	if c.pooled {
		if err := c.tryNotices(); err != nil {
			return err
		}
	}
	deadline := time.Now().Add(wire.ConnectTime)
	ready, refused, err := c.prepare(source(l), deadline)
	if refused != nil || err != nil {
		return errors.Join(refused, err)
	}
	listen := pgwire.NewListen(ready, l.Settings.Pattern)
	if err := c.run(listen, deadline); err != nil {
		return err
	}
	if listen.Err != nil {
		return listen.Err
	}
	began, gap, checked := true, "", time.Now()
	check := func() error {
		checked = time.Now()
		return c.Send(listen.AppendCheck(c.Out[:0]), checked.Add(driver.PingPeriod))
	}
	read := func() error {
		keys, all, used, err := listen.Notices(c.In)
		if err != nil {
			return err
		}
		c.In = append(c.In[:0], c.In[used:]...)
		switch {
		case all || began || gap != "" && listen.Gap == nil:
			began, gap = false, ""
			driver.Await(f.Began)
		case len(keys) > 0:
			driver.Await(func(done func()) { f.Changed(keys, done) })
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
	return driver.ReadNotices(c.Until, read, check)
}

var errPooledNotices = errors.New("notices do not arrive, as behind PgBouncer in transaction mode; give the option follow a URL that leads to the database itself")

// tryNotices returns an error unless a notice from another connection arrives on this one.
func (c *conn) tryNotices() error {
	if err := c.run(pgwire.Run(pgwire.TrialListen), time.Now().Add(wire.ConnectTime)); err != nil {
		return err
	}
	other, err := c.db.dialAddress(c.at, "any")
	if err != nil {
		return err
	}
	defer other.Close()
	if err := other.run(pgwire.Run(pgwire.TrialNotify), time.Now().Add(wire.ConnectTime)); err != nil {
		return err
	}
	err = c.Until(time.Now().Add(driver.PingPeriod))
	for arrived := false; err == nil && !arrived; {
		if _, arrived, _, err = pgwire.Notices(c.In); err == nil && !arrived {
			err = c.more()
		}
	}
	if errors.Is(err, wire.ErrNoAnswer) {
		err = errPooledNotices
	}
	return cmp.Or(err, c.run(pgwire.Run(pgwire.TrialEnd), time.Now().Add(wire.ConnectTime)))
}

// Triggers implements driver.Conn.
func (c *conn) Triggers(l *driver.Line) (sql string, err error) {
	ready, refused, err := c.prepare(source(l), time.Now().Add(wire.ConnectTime))
	if refused != nil || err != nil {
		return "", errors.Join(refused, err)
	}
	if sql = pgwire.Triggers(ready, l.Settings.Pattern); sql == "" {
		return "", fmt.Errorf("%w; send the keys with pg_notify('%s', key)", origin.ErrNoTriggers, pgwire.Channel)
	}
	return sql, nil
}
