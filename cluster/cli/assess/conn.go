package assess

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"duva/cluster/netio/outbound"
	"duva/resp"
)

const (
	// replyTime is the timeout for a pipeline's replies. If it expires, the assessment fails.
	replyTime = 20 * time.Second
	// maxReplyBytes limits the total size of a pipeline's replies. Larger ones are discarded with errTooLong.
	maxReplyBytes = 16 << 20
	// maxCredit limits how much an overlong pause can shorten the next one.
	maxCredit = 2 * time.Millisecond
)

var errTooLong = errors.New("the server's reply is too long; assess one of its RDB files instead")

// refusal is the error for a command that the server does not know or allow. The connection remains usable.
type refusal struct{ error }

// unavailable lists the error codes of a server that is temporarily unavailable.
var unavailable = []string{"LOADING", "MASTERDOWN", "CLUSTERDOWN", "BUSY"}

// conn sends pipelines to a node, and pauses between them so that it uses the node only half of the time.
type conn struct {
	*outbound.RedisConn
	answered    bool // the node has replied before, so its address is correct
	selected    int
	queued      int       // commands in Out
	pausedUntil time.Time // when the current pause ends
}

// queue adds a command to the next pipeline.
func (c *conn) queue(args ...string) {
	c.Out = resp.AppendCommandString(c.Out, args...)
	c.queued++
}

// flush sends the pipeline and returns its replies. Error replies that concern a single key are returned like other
// replies. Any other error reply makes flush fail.
func (c *conn) flush() ([]resp.Value, error) {
	replies := make([]resp.Value, c.queued)
	if len(replies) == 0 {
		return nil, nil
	}
	answer, err := c.exchange()
	if err != nil {
		return nil, err
	}
	for i := range replies {
		reply, n, err := resp.Decode(answer)
		if err != nil {
			return nil, explain(c.Name, outbound.ErrUnexpected)
		}
		if text := reply.Err(); text != "" && !concernsKey(text) {
			err := explain(c.Name, errors.New(text))
			if strings.HasPrefix(text, "NOPERM ") || strings.HasPrefix(text, "ERR ") {
				return nil, refusal{err}
			}
			return nil, err
		}
		replies[i] = reply
		answer = answer[n:]
	}
	return replies, nil
}

func (c *conn) exchange() ([]byte, error) {
	time.Sleep(time.Until(c.pausedUntil))
	began := time.Now()
	_ = c.SetDeadline(began.Add(replyTime))
	answer, size, err := outbound.Exchange(c.Conn, c.Out, c.queued, maxReplyBytes)
	c.pausedUntil = pauseEnd(c.pausedUntil, began, time.Now())
	c.Out = c.Out[:0]
	c.queued = 0
	switch {
	case err != nil && c.answered:
		return nil, fmt.Errorf("%s: %w; check that the server is still running, and try again", c.Name,
			outbound.Reason(err))
	case errors.Is(err, io.ErrUnexpectedEOF):
		return nil, fmt.Errorf("%s closed the connection after INFO. If it is a proxy, specify the server behind it, "+
			"or an RDB file. Otherwise it probably needs rediss://, or cert=FILE&key=FILE", c.Name)
	case err != nil:
		return nil, explain(c.Name, outbound.Reason(err))
	case size > maxReplyBytes:
		return nil, errTooLong
	}
	c.answered = true
	return answer, nil
}

// pauseEnd returns the end of the pause that follows a pipeline. The pause is as long as the pipeline took. Timers are
// too coarse for pauses below a millisecond, so if the previous pause overran its due time, this one is shortened by
// the excess, up to maxCredit.
func pauseEnd(due, began, ended time.Time) time.Time {
	return ended.Add(ended.Sub(began) - min(began.Sub(due), maxCredit))
}

// concernsKey reports whether an error reply is specific to one key, so that the command may still work for others.
func concernsKey(text string) bool {
	code, _, _ := strings.Cut(text, " ")
	if code == "NOPERM" {
		return strings.Contains(text, "to access")
	}
	return slices.Contains([]string{"WRONGTYPE", "MOVED", "ASK", "TRYAGAIN"}, code)
}

// do sends one command on a key. The reply may be an error about that key.
func (c *conn) do(args ...string) (resp.Value, error) {
	c.queue(args...)
	replies, err := c.flush()
	if err != nil {
		return resp.Value{}, err
	}
	return replies[0], nil
}

// ask sends one command, and treats any error reply as an error.
func (c *conn) ask(args ...string) (resp.Value, error) {
	reply, err := c.do(args...)
	if reply.Err() != "" {
		err = explain(c.Name, errors.New(reply.Err()))
	}
	return reply, err
}

// use selects a database.
func (c *conn) use(db int) (err error) {
	if db != c.selected {
		_, err = c.ask("SELECT", strconv.Itoa(db))
		c.selected = db
	}
	return err
}
