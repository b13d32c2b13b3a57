package netio

import (
	"bytes"
	"errors"
	"slices"
	"time"

	"duva/cluster/origin"
	"duva/cluster/origin/pgwire"
	"duva/resp"
)

// List implements origin.Origin.
func (l *originLine) List(glob string, after []byte, done func(keys [][]byte, next []byte, err error)) {
	go func() {
		keys, next, err := l.list(glob, after)
		if err != nil && !errors.Is(err, origin.ErrNoList) {
			err = l.reason(err)
		}
		done(keys, next, err)
	}()
}

// list uses an idle connection, or one more than the line allows. It tries again if a connection has been closed meanwhile.
func (l *originLine) list(glob string, after []byte) (keys [][]byte, next []byte, err error) {
	for {
		c := l.borrow()
		if c == nil {
			if c, err = l.dial(); err != nil {
				return nil, nil, err
			}
		}
		used := c.state().used
		keys, next, err = c.list(l, glob, after, time.Now().Add(max(l.timeout, leastListTime)))
		if !origin.IsOutage(err) || errors.Is(err, origin.ErrNoList) || errors.As(err, &origin.Unnamed{}) {
			l.giveBack(c)
			return keys, next, err
		}
		c.close()
		if !used || errors.Is(err, errNoAnswer) {
			return nil, nil, err
		}
	}
}

const (
	leastListTime = 10 * time.Second // a table without its keys in memory takes longer than the load of one key
	listKeys      = 1000             // in a page
)

// borrow returns an idle connection, or nil.
func (p *originPool) borrow() originConn {
	p.mu.Lock()
	defer p.mu.Unlock()
	n := len(p.idle)
	if n == 0 {
		return nil
	}
	c := p.idle[n-1]
	p.idle = p.idle[:n-1]
	return c
}

// giveBack makes a connection idle.
func (p *originPool) giveBack(c originConn) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.running.Err() != nil || len(p.idle) >= p.most {
		c.close()
		return
	}
	c.state().used = true
	p.idle = append(p.idle, c)
}

// list implements originConn with SCAN.
func (c *redisConn) list(_ *originLine, glob string, after []byte, deadline time.Time) (keys [][]byte, next []byte, err error) {
	if after == nil {
		after = []byte("0")
	}
	c.out = resp.AppendCommand(c.out[:0], []byte("SCAN"), after, []byte("MATCH"), []byte(glob), []byte("COUNT"), []byte("1000"))
	if err := c.send(c.out, deadline); err != nil {
		return nil, nil, err
	}
	v, err := c.reply()
	switch {
	case err != nil:
		return nil, nil, err
	case v.Err() != "":
		return nil, nil, redisFault(v.Err())
	case len(v.List) != 2:
		return nil, nil, errUnexpected
	}
	for _, key := range v.List[1].List {
		keys = append(keys, append([]byte(nil), key.Text...))
	}
	if next = append(next, v.List[0].Text...); string(next) == "0" {
		next = nil
	}
	return keys, next, nil
}

var errUnexpected = errors.New("the server sent an unexpected reply")

// list implements originConn with the primary key of the table.
func (c *postgresConn) list(l *originLine, _ string, after []byte, deadline time.Time) (keys [][]byte, next []byte, err error) {
	ready, refused, err := c.prepare(l.source, deadline)
	if refused != nil || err != nil {
		return nil, nil, errors.Join(refused, err)
	}
	talk := pgwire.NewList(ready, after, listKeys)
	if talk == nil {
		return nil, nil, origin.ErrNoList
	}
	if err = c.talk(talk, func() time.Time { return deadline }); err != nil {
		return nil, nil, err
	}
	var unnamed origin.Unnamed
	for _, row := range talk.Rows {
		key := l.pattern.Key(row)
		if stars, _ := l.pattern.Match(nil, key); slices.EqualFunc(stars, row, bytes.Equal) {
			keys = append(keys, key)
		} else {
			unnamed.Keys = append(unnamed.Keys, key)
		}
	}
	if talk.Err == nil && unnamed.Keys != nil {
		return keys, talk.Next, unnamed
	}
	return keys, talk.Next, talk.Err
}
