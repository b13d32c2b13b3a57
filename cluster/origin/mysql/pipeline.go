package mysql

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"time"

	"duva/cluster/origin/mysql/mytable"
	"duva/cluster/origin/mysql/mywire"
)

// maxPipelineBytes limits the requests that are sent without waiting for replies. This much fits in the socket buffers
// while the server is busy writing.
const maxPipelineBytes = 16 << 10

// refusedByServer reports whether err is an error reply from the server, which leaves the connection usable.
func refusedByServer(err error) bool {
	_, ok := errors.AsType[*mywire.Error](err)
	return ok
}

// pipeline sends as many of the leading requests as it can, and passes each reply to the callback. If the first request
// can't be prepared or is too large, that error is the only reply. It returns the number of replies, and an error only
// if the connection failed.
func (c *conn) pipeline(all []mytable.Request, deadline time.Time, use func(mywire.Result, error)) (int, error) {
	var sent []*mywire.Statement
	out := c.Out[:0]
	for _, r := range all {
		s, before := c.statements[r.SQL], len(out)
		if unprepared := len(r.Args) > 0 && (s == nil || s.Arity > len(r.Args)); unprepared && sent != nil {
			break
		} else if unprepared {
			var err error
			if s, err = c.prepare(deadline, r.SQL, len(r.Args)); refusedByServer(err) {
				use(mywire.Result{}, err)
				return 1, nil
			} else if err != nil {
				return 0, err
			}
		}
		if len(r.Args) == 0 {
			s, out = nil, mywire.AppendPacket(out, 0, mywire.Query(r.SQL))
		} else {
			out = s.AppendExecute(out, r.Args)
		}
		if len(out) > min(maxPipelineBytes, c.allowed) && sent != nil {
			out = out[:before]
			break
		}
		if len(out) > c.allowed {
			use(mywire.Result{}, c.tooLarge(len(out)))
			return 1, nil
		}
		sent = append(sent, s)
	}
	if cap(out) <= 2*maxPipelineBytes {
		c.Out = out
	}
	if err := c.Send(out, deadline); err != nil {
		return 0, err
	}
	replies, err := c.readReplies(sent, all)
	for _, r := range replies {
		use(r.result, r.refusal)
	}
	return len(replies), err
}

type pipelineReply struct {
	result  mywire.Result
	refusal error
}

// readReplies reads the replies to the sent requests, stopping if the connection fails. It collects them because they
// arrive separately, and delivering them one by one would wake the node and its clients for each.
func (c *conn) readReplies(sent []*mywire.Statement, requests []mytable.Request) ([]pipelineReply, error) {
	replies := make([]pipelineReply, 0, len(sent))
	for i, s := range sent {
		result, err := c.replies.Result(s, cmp.Or(requests[i].MaxRows, math.MaxInt))
		if err != nil && !refusedByServer(err) {
			return replies, err
		}
		replies = append(replies, pipelineReply{result, err})
	}
	return replies, nil
}

// tooLarge rejects an oversized request locally. The server would close the connection, which looks like an outage.
func (c *conn) tooLarge(size int) error {
	c.Opened = time.Time{} // make the pool replace the connection: only a new one sees a raised limit
	return &mywire.Error{Message: fmt.Sprintf(
		"the key and value need %d bytes, but the database accepts %d; raise its max_allowed_packet", size, c.allowed)}
}

// session runs statements under one deadline. Once the connection has failed, it sends nothing more.
type session struct {
	conn     *conn
	deadline time.Time
	broken   error
}

// run implements mytable.Session.
func (s *session) run(requests ...mytable.Request) (results []mywire.Result, refusal error) {
	for len(results) < len(requests) && refusal == nil {
		if s.broken != nil {
			return results, s.broken
		}
		_, s.broken = s.conn.pipeline(requests[len(results):], s.deadline, func(result mywire.Result, err error) {
			if refusal = cmp.Or(refusal, err); refusal == nil {
				results = append(results, result)
			}
		})
	}
	return results, refusal
}
