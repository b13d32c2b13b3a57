//go:build processes

package drill

import (
	"errors"
	"regexp"
	"slices"
	"strconv"
	"time"

	"github.com/stretchr/testify/require"

	"duva/resp"
	"duva/resp/proctest"
)

// outage matches the errors after which the manual tells a client to try again. A stalled machine causes them, too.
var outage = regexp.MustCompile(`\b(CLUSTERDOWN|LOADING|UNKNOWN|TRYAGAIN)\b`)

// at returns the healthy node that serves a client.
func (s *site) at(client int) *node {
	all := s.healthy()
	return all[client%len(all)]
}

// do is pipeline for one command.
func (s *site) do(n *node, args ...string) resp.Value { return s.pipeline(n, args)[0] }

// pipeline is try, and counts the error replies.
func (s *site) pipeline(n *node, commands ...[]string) []resp.Value {
	replies := s.try(n, commands...)
	for i, v := range replies {
		if text := errorIn(v); text != "" {
			s.tally.harm(failures, commands[i][0]+": "+text)
		}
	}
	return replies
}

// try sends commands to a healthy node, and returns their replies. After an outage it sends all of them again.
func (s *site) try(n *node, commands ...[]string) (replies []resp.Value) {
	proctest.Await(s.t, func() (err error) {
		require.False(s.t, n.process.Ended(), "the server at %s has ended", n.address())
		if n.client == nil {
			n.client, err = proctest.Dial("tcp", n.address())
		}
		if err == nil {
			replies, err = exchange(n.client, commands)
		}
		if err != nil {
			s.tally.harm(failures, err.Error())
			n.disconnect()
			return err
		}
		if i := slices.IndexFunc(replies, func(v resp.Value) bool { return outage.MatchString(errorIn(v)) }); i >= 0 {
			s.tally.add(retries, 1)
			return errors.New(errorIn(replies[i]))
		}
		return nil
	})
	return replies
}

func (n *node) disconnect() {
	if n.client != nil {
		n.client.Close()
		n.client = nil
	}
}

// exchange sends a pipeline and returns its replies. The error is that of the connection.
func exchange(c *proctest.Client, commands [][]string) (replies []resp.Value, err error) {
	if err := c.Send(commands...); err != nil {
		return nil, err
	}
	for range commands {
		v, err := c.Receive()
		if err != nil && v.Err() == "" {
			return nil, err
		}
		replies = append(replies, v)
	}
	return replies, nil
}

// errorIn returns the error of a reply, or the first one within a reply to EXEC.
func errorIn(v resp.Value) string {
	for _, element := range v.List {
		if element.Err() != "" {
			return element.Err()
		}
	}
	return v.Err()
}

// awaitCopies waits until the healthy nodes have all writes, so that none falls behind for lack of a processor.
func (s *site) awaitCopies() {
	down := len(s.nodes) - len(s.healthy()) // after a growth, all of these may have replicas of one shard
	if others := min(len(s.nodes), s.mode.nodes) - down - 1; others > 0 {
		proctest.Await(s.t, func() error {
			if s.do(s.at(0), "WAIT", strconv.Itoa(others), "1000").Int < int64(others) {
				return errors.New("a healthy node does not catch up")
			}
			return nil
		})
	}
}

// eventually waits for a condition, but gives up without failing the test, because a control may never meet it.
func eventually(holds func() bool) {
	const pause = 20 * time.Millisecond
	for left := *proctest.Patience / 2; left > 0 && !holds(); left -= pause {
		<-time.After(pause)
	}
}
