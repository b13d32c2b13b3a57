//go:build processes

package drill

import (
	"errors"
	"fmt"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/stretchr/testify/require"

	"duva/resp"
	"duva/resp/proctest"
)

// channel is a subscriber at each node, and clients that store a result and publish it in one transaction, as Celery
// does. A subscriber must get each acknowledged message, and stay connected unless its own node has an accident.
type channel struct {
	*site
	subscribers map[*node]*subscriber
	last        atomic.Int64 // the number of the last message
}

type subscriber struct {
	accidents int  // those of its node, when it was last known to be connected
	excused   bool // its node runs the earlier release, whose faults are not those of the subject

	mu    sync.Mutex
	heard map[int64]bool
	due   []int64
	end   error // why the connection has ended
}

func newChannel(s *site) *channel { return &channel{site: s, subscribers: map[*node]*subscriber{}} }

func (c *channel) subscribe(n *node) *subscriber {
	client := proctest.Connect(c.t, "tcp", n.address())
	proctest.Await(c.t, func() error {
		_, err := client.Do("SUBSCRIBE", "results")
		return err
	})
	client.Timeout = 24 * time.Hour
	s := &subscriber{accidents: n.accidents, excused: n.earlier, heard: map[int64]bool{}}
	go func() {
		for s.hear(client.Receive()) {
		}
	}()
	return s
}

// hear notes a message or the end of the connection, and reports whether more can follow.
func (s *subscriber) hear(v resp.Value, err error) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.end = err; err == nil {
		var number int64
		number, s.end = strconv.ParseInt(string(v.List[2].Text), 10, 64)
		s.heard[number] = true
	}
	return s.end == nil
}

// missing returns the acknowledged messages that have not arrived, and why the connection has ended, if it has.
func (s *subscriber) missing() (numbers []int64, end error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, number := range s.due {
		if !s.heard[number] {
			numbers = append(numbers, number)
		}
		delete(s.heard, number)
	}
	s.due = numbers
	return numbers, s.end
}

// send publishes the next message by a function that runs a pipeline.
func (c *channel) send(run func(commands ...[]string) []resp.Value) {
	number := c.last.Add(1)
	text := strconv.FormatInt(number, 10)
	replies := run([]string{"MULTI"}, []string{"SETEX", "result", ttlSeconds, text},
		[]string{"PUBLISH", "results", text}, []string{"EXEC"})
	if len(replies) == 0 || errorIn(replies[3]) != "" {
		return
	}
	c.tally.add(messages, 1)
	for _, s := range c.subscribers {
		s.mu.Lock()
		s.due = append(s.due, number)
		s.mu.Unlock()
	}
}

// publish sends a message through each healthy node.
func (c *channel) publish() {
	for _, n := range c.healthy() {
		c.send(func(commands ...[]string) []resp.Value { return c.pipeline(n, commands...) })
	}
}

// busyAt lets several clients publish through a node as fast as they can, while an accident happens to it. Their errors
// do not count. The accident must not call settle.
func (c *channel) busyAt(n *node, accident func()) {
	const publishers = 8
	var running sync.WaitGroup
	var ended atomic.Bool
	defer running.Wait()
	defer ended.Store(true)
	goal := c.last.Load() + 10*publishers
	for range publishers {
		client, err := proctest.Dial("tcp", n.address())
		require.NoError(c.t, err)
		defer client.Close()
		running.Go(func() {
			for err == nil && !ended.Load() {
				c.send(func(commands ...[]string) (replies []resp.Value) {
					replies, err = exchange(client, commands)
					return replies
				})
			}
		})
	}
	proctest.Await(c.t, func() error {
		if c.last.Load() < goal {
			return errors.New("the publishers get no replies")
		}
		return nil
	})
	accident()
}

// settle counts the harm to the subscribers at the healthy nodes, and replaces those that are disconnected.
func (c *channel) settle() {
	c.publish() // a subscriber that gets these has survived all earlier accidents
	for _, n := range c.healthy() {
		if s := c.subscribers[n]; s == nil || !c.check(n, s) {
			c.subscribers[n] = c.subscribe(n)
		}
	}
}

// check waits for the messages of a subscriber, and reports whether it is still connected.
func (c *channel) check(n *node, s *subscriber) bool {
	var missing []int64
	var end error
	eventually(func() bool {
		missing, end = s.missing()
		return len(missing) == 0 || end != nil
	})
	switch {
	case s.excused:
	case end == nil:
		for _, number := range missing {
			c.tally.harm(lostMessages, fmt.Sprintf("message %d at %s", number, n.address()))
		}
	case s.accidents == n.accidents:
		c.tally.harm(droppedSubscribers, fmt.Sprintf("at the healthy node %s: %v", n.address(), end))
	}
	s.due, s.accidents = nil, n.accidents
	return end == nil
}
