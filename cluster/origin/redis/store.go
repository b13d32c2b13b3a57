package redis

import (
	"strconv"
	"sync"
	"time"

	"duva/cluster/netio/outbound"
	"duva/cluster/origin"
	"duva/cluster/origin/driver"
	"duva/resp"
)

// A store is a transaction with a SET, RESTORE or DEL for each key. It is safe to retry, because it writes whole
// values.

// appendStore appends the commands of a store.
func appendStore(b []byte, writes []origin.Write) []byte {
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

// result collects the replies to a store: one for MULTI, one for each write, and one for EXEC.
type result struct {
	replies int // number still expected
	writes  int
	refused int // index of the write that failed, or -1
	err     error
}

func newResult(writes int) result {
	return result{replies: writes + 2, writes: writes, refused: -1}
}

// add adds a reply. It reports whether it was the last one.
func (r *result) add(v resp.Value) (last bool) {
	r.replies--
	if r.replies > 0 {
		r.fail(r.writes-r.replies, v)
		return false
	}
	if r.err == nil && v.Err() == "" && len(v.List) != r.writes {
		r.err = outbound.ErrUnexpected
	}
	for i := range v.List {
		// Redis doesn't roll back, so even if this write failed, the server has run the others.
		r.fail(i, v.List[i])
	}
	r.fail(-1, v)
	return true
}

// fail records v if it is the first error.
func (r *result) fail(write int, v resp.Value) {
	if text := v.Err(); text != "" && r.err == nil {
		r.err = outbound.RedisError(text)
		r.refused = write
	}
}

// Store implements driver.Conn.
func (c *conn) Store(s *driver.Store) error {
	c.Out = appendStore(c.Out[:0], s.Writes)
	s.Sent = true
	if err := c.Send(c.Out, s.Deadline); err != nil {
		return err
	}
	for result := newResult(len(s.Writes)); ; {
		v, err := c.Reply()
		if err != nil {
			return err
		}
		if result.add(v) {
			c.Used = true
			c.Tidy()
			s.Done(result.refused, result.err)
			return nil
		}
	}
}

// trackingConn is the connection that receives the server's invalidations. It also carries the origin's stores, because
// with NOLOOP the server doesn't report a connection's own writes. That way the cache keeps the values it has written.
type trackingConn struct {
	conn *conn

	mu    sync.Mutex
	sent  []*pendingStore // stores awaiting replies, oldest first
	ended error           // why the connection closed

	barriers []func(error) // in flight, oldest first; see origin.Barriers for the limit
}

type pendingStore struct {
	*driver.Store
	result result
	timer  *time.Timer
}

// end reports the result, unless the store has already timed out.
func (s *pendingStore) end(refused int, err error) {
	if s.timer.Stop() {
		s.Done(refused, err)
	}
}

// store sends a store. The goroutine in conn.Follow reads its replies.
func (k *trackingConn) store(s *driver.Store) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.ended != nil {
		s.Done(-1, driver.NotSent{Reason: s.Origin.ClientError(k.ended)})
		return
	}
	l := &pendingStore{Store: s, result: newResult(len(s.Writes))}
	l.timer = time.AfterFunc(time.Until(s.Deadline), func() { s.Done(-1, s.Origin.ClientError(outbound.ErrNoAnswer)) })
	k.sent = append(k.sent, l)
	k.write(appendStore(nil, s.Writes), s.Deadline)
}

func (k *trackingConn) write(commands []byte, deadline time.Time) {
	_ = k.conn.SetWriteDeadline(deadline)
	if _, err := k.conn.Write(commands); err != nil {
		// We may have sent half a transaction. Closing the socket makes the reading goroutine fail the stores.
		_ = k.conn.Wire().Conn.Close()
	}
}

// reply handles a reply to a store.
func (k *trackingConn) reply(v resp.Value) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	if len(k.sent) == 0 {
		return outbound.ErrUnexpected
	}
	if first := k.sent[0]; first.result.add(v) {
		k.sent[0] = nil
		k.sent = k.sent[1:]
		first.end(first.result.refused, first.result.err)
	}
	return nil
}

// end fails all pending stores and barriers.
func (k *trackingConn) end(err error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.ended = err
	for _, s := range k.sent {
		s.end(-1, s.Origin.ClientError(err))
	}
	for _, done := range k.barriers {
		done(err)
	}
	k.sent, k.barriers = nil, nil
}
