//go:build processes

package processes

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/resp"
	"duva/resp/proctest"
)

func TestProcessesKeepSubscribersWhileAReplicatedLinkStalls(t *testing.T) { // conv:P3
	n := inNetwork(t, 3)
	if n == nil {
		return
	}
	r := &trio{servers: n.prepare()}
	for i := range n.hosts {
		r.sentinels = append(r.sentinels, host(i)+":26379")
	}
	r.setUp(r.startAll)
	r.stallEachLink()
}

func TestProcessesKeepSubscribersWhileAShardedLinkStalls(t *testing.T) { // conv:P3
	n := inNetwork(t, 4) // each shard has a node without a replica
	if n == nil {
		return
	}
	s := n.prepare()
	s.form(n.hosts)
	for _, address := range s.addresses {
		s.order(address, "CONFIG", "SET", "redirect", "forward")
	}
	s.stallEachLink()
}

// stallEachLink stalls one link after the other for five seconds, while clients publish and subscribe at each server.
func (s *servers) stallEachLink() {
	for a := range s.addresses {
		for b := range a {
			s.t.Logf("the link between hosts %d and %d stalls", b, a)
			s.checkMessagesDuring(fmt.Sprint("news", a, b), func() {
				pause(time.Second)
				s.network.cut(func(from, to int) bool { return from == a && to == b || from == b && to == a })
				pause(5 * time.Second)
				s.network.cut(func(int, int) bool { return false })
				pause(2 * time.Second)
			})
		}
	}
}

// checkMessagesDuring checks that a subscriber at each server stays connected during a fault, and gets each
// acknowledged message once, in the order of its publisher.
func (s *servers) checkMessagesDuring(channel string, fault func()) {
	var subscribers []*proctest.Client
	var publishers []*publisher
	for _, address := range s.addresses {
		c := proctest.Connect(s.t, "tcp", address)
		_, err := c.Do("SUBSCRIBE", channel)
		require.NoError(s.t, err)
		subscribers = append(subscribers, c)
		for _, writes := range [][]bool{{false}, {true}, {false, true}} {
			publishers = append(publishers, &publisher{id: len(publishers), address: address, writes: writes})
		}
	}
	ctx, stop := context.WithCancel(s.t.Context())
	var running sync.WaitGroup
	for _, p := range publishers {
		running.Go(func() { assert.NoError(s.t, p.run(ctx, channel)) })
	}
	fault()
	stop()
	running.Wait()
	for i, c := range subscribers {
		require.NoError(s.t, receiveAll(c, publishers), "the subscriber at host %d", i)
	}
}

// publisher sends numbered messages to one server.
type publisher struct {
	id           int
	address      string
	writes       []bool // whether its messages are part of a write, in turns
	sent         int
	acknowledged []string
}

// run publishes until the context ends. A write may fail while its leader is unreachable.
func (p *publisher) run(ctx context.Context, channel string) error {
	for ctx.Err() == nil {
		c, err := proctest.Dial("tcp", p.address)
		if err != nil {
			return err
		}
		for ctx.Err() == nil && err == nil {
			pause(20 * time.Millisecond)
			err = p.publish(c, channel)
		}
		c.Close()
	}
	if len(p.acknowledged) == 0 {
		return fmt.Errorf("%s has acknowledged no message of publisher %d", p.address, p.id)
	}
	return nil
}

// publish sends the next message. Its text has the publisher, the number of its failures, and its own number.
func (p *publisher) publish(c *proctest.Client, channel string) error {
	text := fmt.Sprintf("%d.%d %06d", p.id, p.sent-len(p.acknowledged), p.sent)
	commands := [][]string{{"PUBLISH", channel, text}}
	if p.writes[p.sent%len(p.writes)] {
		commands = [][]string{{"MULTI"}, {"SET", strconv.Itoa(p.sent), text}, commands[0], {"EXEC"}}
	}
	p.sent++
	if err := c.Send(commands...); err != nil {
		return err
	}
	for range commands {
		v, err := c.Receive()
		if err != nil {
			return err
		}
		if len(v.List) > 0 && v.List[0].Kind == resp.KindError {
			return proctest.ReplyError(v.List[0].Text)
		}
	}
	p.acknowledged = append(p.acknowledged, text)
	return nil
}

// receiveAll reads the messages of a subscriber until it has all acknowledged ones, and checks their order.
func receiveAll(c *proctest.Client, publishers []*publisher) error {
	missing := map[string]bool{}
	for _, p := range publishers {
		for _, text := range p.acknowledged {
			missing[text] = true
		}
	}
	last := map[string]string{} // by connection
	for len(missing) > 0 {
		v, err := c.Receive()
		if err != nil {
			return fmt.Errorf("%d messages are missing: %w", len(missing), err)
		}
		text := string(v.List[2].Text)
		connection, number, _ := strings.Cut(text, " ")
		if number <= last[connection] {
			return fmt.Errorf("message %q follows number %s", text, last[connection])
		}
		last[connection] = number
		delete(missing, text)
	}
	_, err := c.Do("PING")
	return err
}
