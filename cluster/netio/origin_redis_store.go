package netio

import (
	"strconv"
	"sync"
	"time"

	"duva/cluster/origin"
	"duva/resp"
)

// A store is a transaction with a SET, RESTORE or DEL for each key. It may be repeated, because it writes whole values.

// appendRedisStore appends the commands of a store.
func appendRedisStore(b []byte, writes []origin.Write) []byte {
	b = resp.AppendCommandString(b, "MULTI")
	for i := range writes {
		w := &writes[i]
		ttl := strconv.AppendInt(nil, w.TTL.Milliseconds(), 10)
		switch {
		case w.Delete:
			b = resp.AppendCommand(b, []byte("DEL"), w.Name)
		case w.Dump != nil:
			b = resp.AppendCommand(b, []byte("RESTORE"), w.Name, ttl, w.Dump, []byte("REPLACE"))
		case w.TTL > 0:
			b = resp.AppendCommand(b, []byte("SET"), w.Name, w.Value, []byte("PX"), ttl)
		default:
			b = resp.AppendCommand(b, []byte("SET"), w.Name, w.Value)
		}
	}
	return resp.AppendCommandString(b, "EXEC")
}

// redisResult collects the replies to a store: one for MULTI, one for each write, and one for EXEC.
type redisResult struct {
	replies int // that are left
	writes  int
	refused int // the write with the error, or -1
	err     error
}

func newRedisResult(writes int) redisResult {
	return redisResult{replies: writes + 2, writes: writes, refused: -1}
}

// add adds a reply. It reports whether it was the last one.
func (r *redisResult) add(v resp.Value) (last bool) {
	r.replies--
	if r.replies > 0 {
		r.fail(r.writes-r.replies, v)
		return false
	}
	if r.err == nil && v.Err() == "" && len(v.List) != r.writes {
		r.err = errUnexpected
	}
	for i := range v.List {
		r.fail(i, v.List[i]) // the server has run the other commands, and gets them again
	}
	r.fail(-1, v)
	return true
}

// fail notes the first error.
func (r *redisResult) fail(write int, v resp.Value) {
	if text := v.Err(); text != "" && r.err == nil {
		r.err = redisFault(text)
		r.refused = write
	}
}

// store implements originConn.
func (c *redisConn) store(s *originStore) error {
	c.out = appendRedisStore(c.out[:0], s.writes)
	s.sent = true
	if err := c.send(c.out, s.deadline); err != nil {
		return err
	}
	for result := newRedisResult(len(s.writes)); ; {
		v, err := c.reply()
		if err != nil {
			return err
		}
		if result.add(v) {
			c.used = true
			c.tidy()
			s.done(result.refused, result.err)
			return nil
		}
	}
}

// redisLink is the connection on which a server reports its changes. It also takes the stores of its line, because the server does
// not report a connection's own changes. So the cache keeps the values that it has written.
type redisLink struct {
	conn *redisConn

	mu    sync.Mutex
	sent  []*linkedStore // without all their replies, in their order
	ended error          // why the connection is closed
}

type linkedStore struct {
	*originStore
	result redisResult
	timer  *time.Timer
}

// end reports the result, unless the timer has ended the store before.
func (s *linkedStore) end(refused int, err error) {
	if s.timer.Stop() {
		s.done(refused, err)
	}
}

// store sends a store. Its replies come to the goroutine that reads the notices.
func (k *redisLink) store(s *originStore) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.ended != nil {
		s.done(-1, notSent{s.line.reason(k.ended)})
		return
	}
	l := &linkedStore{originStore: s, result: newRedisResult(len(s.writes))}
	l.timer = time.AfterFunc(time.Until(s.deadline), func() { s.done(-1, s.line.reason(errNoAnswer)) })
	k.sent = append(k.sent, l)
	_ = k.conn.SetWriteDeadline(s.deadline)
	if _, err := k.conn.Write(appendRedisStore(nil, s.writes)); err != nil {
		_ = k.conn.Conn.Close() // the server may have a part of the transaction; the reader ends the stores
	}
}

// reply handles a reply to a store.
func (k *redisLink) reply(v resp.Value) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	if len(k.sent) == 0 {
		return errUnexpected
	}
	if first := k.sent[0]; first.result.add(v) {
		k.sent[0] = nil
		k.sent = k.sent[1:]
		first.end(first.result.refused, first.result.err)
	}
	return nil
}

// end ends all stores that have no result.
func (k *redisLink) end(err error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.ended = err
	for _, s := range k.sent {
		s.end(-1, s.line.reason(err))
	}
	k.sent = nil
}

// setLink makes a link take the stores of the line, or the pool if it is nil.
func (l *originLine) setLink(link *redisLink) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.link = link
}
