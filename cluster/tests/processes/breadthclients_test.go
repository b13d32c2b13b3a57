//go:build processes

package processes

import (
	"bufio"
	"bytes"
	"cmp"
	"crypto/tls"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"duva/resp"
	"duva/resp/proctest"
)

// usage is a row of BenchmarkBreadth: clients that repeat conversations.
type usage struct {
	name    string
	numbers int      // the random numbers of the conversations are below it
	data    []string // the commands that prepare the keys
	casts   []cast   // a conversation of the first counts as one request
}

// cast is a number of clients with the same conversation.
type cast struct {
	clients int
	// Each step is a pipeline, with " / " between its commands. Each # stands for another random number, and each @
	// for the random number of the conversation.
	steps      []string
	answer     func(last resp.Value) []string // the command that follows the last reply; nil: none does
	listens    bool                           // after its steps, a client only reads
	reconnects bool                           // each conversation has a new connection
}

// prepare replaces the keys of a deployment. A usage may set a memory limit and a policy of its own, which end with
// it. A deployment that was started with a policy keeps that one.
func (u usage) prepare(t testing.TB, d *deployment) {
	c, err := d.dial()
	require.NoError(t, err)
	defer c.Close()
	for _, text := range usageScripts {
		_, err := c.Do("SCRIPT", "LOAD", text)
		require.NoError(t, err)
	}
	send := func(pipeline string) { require.NoError(t, newStencil(pipeline).exchange(c, 0)) }
	limit, policy := d.startedWith("--maxmemory"), d.startedWith("--maxmemory-policy")
	send("CONFIG SET maxmemory " + cmp.Or(limit, "0") + " maxmemory-policy " + cmp.Or(policy, "noeviction"))
	send("FLUSHALL")
	const together = 100
	for data := u.data; len(data) > 0; data = data[min(together, len(data)):] {
		send(strings.Join(data[:min(together, len(data))], " / "))
	}
	if policy != "" { // the data of a usage may have set another one
		send("CONFIG SET maxmemory-policy " + policy)
	}
}

// startedWith returns the value of a flag of the servers, or "" if they lack it.
func (d *deployment) startedWith(flag string) string {
	if i := slices.Index(d.settings, flag); i >= 0 {
		return d.settings[i+1]
	}
	return ""
}

// dial connects to the entry of a deployment.
func (d *deployment) dial() (*proctest.Client, error) {
	conn, err := net.DialTimeout("tcp", d.entry, *proctest.Patience)
	if err != nil {
		return nil, err
	}
	if d.tls { // deployWithTLS has signed the certificate itself; both servers know this curve
		conn = tls.Client(conn, &tls.Config{InsecureSkipVerify: true, CurvePreferences: []tls.CurveID{tls.X25519}})
	}
	return proctest.NewClient(conn), nil
}

// measure runs the clients for some time. An error reply fails the benchmark.
func (u usage) measure(t testing.TB, d *deployment, length time.Duration) cost {
	var counted, others sync.WaitGroup
	var requests atomic.Int64
	var ended atomic.Bool
	defer others.Wait()
	begin := make(chan struct{})
	for i, c := range u.casts {
		for range c.clients {
			client, err := d.dial()
			require.NoError(t, err)
			defer client.Close() // which ends the other casts
			client.In = bufio.NewReaderSize(client, 64<<10)
			_, err = client.Do("PING")
			require.NoError(t, err)
			converse := c.conversation(d, client, u.numbers)
			group := &counted
			if i > 0 {
				group = &others
			}
			group.Go(func() {
				if i == 0 {
					<-begin
				}
				for i > 0 || !ended.Load() {
					if err := converse(); errors.Is(err, net.ErrClosed) {
						return
					} else if err != nil {
						t.Errorf("%s at %s: %v", u.name, d.entry, err)
						return
					} else if i == 0 {
						requests.Add(1)
					}
				}
			})
		}
	}
	before, _ := d.used()
	began := time.Now()
	close(begin)
	pause(length)
	ended.Store(true)
	counted.Wait()
	after, _ := d.used()
	n := float64(requests.Load())
	return cost{micros: float64((after - before).Microseconds()) / n, rate: n / time.Since(began).Seconds()}
}

// conversation returns the function that runs the steps once.
func (c cast) conversation(d *deployment, client *proctest.Client, numbers int) func() error {
	var steps []stencil
	for _, step := range c.steps {
		steps = append(steps, newStencil(step))
	}
	return func() (err error) {
		if c.reconnects {
			if client, err = d.dial(); err != nil {
				return err
			}
			defer client.Close()
		}
		common := rand.N(numbers)
		for i, step := range steps {
			step.draw(numbers, common)
			unread := 0
			if c.answer != nil && i == len(steps)-1 {
				unread = 1
			}
			if err := step.exchange(client, unread); err != nil {
				return err
			}
		}
		switch {
		case c.listens:
			_, err = io.Copy(io.Discard, client.In)
		case c.answer != nil:
			var last resp.Value
			if last, err = client.Receive(); err == nil {
				_, err = client.Do(c.answer(last)...)
			}
		}
		return err
	}
}

// stencil is an encoded pipeline whose numbers are replaced in place, so that the clients need little CPU time.
type stencil struct {
	wire        []byte
	commands    int
	own, common []int // positions of the numbers for # and @
}

const stencilDigits = 12

func newStencil(pipeline string) (s stencil) {
	own, common := strings.Repeat("#", stencilDigits), strings.Repeat("@", stencilDigits)
	for command := range strings.SplitSeq(strings.NewReplacer("#", own, "@", common).Replace(pipeline), " / ") {
		s.wire = resp.AppendCommandString(s.wire, strings.Fields(command)...)
		s.commands++
	}
	for at := 0; ; at += stencilDigits {
		skipped := bytes.IndexAny(s.wire[at:], "#@")
		if skipped < 0 {
			return s
		}
		if at += skipped; s.wire[at] == '#' {
			s.own = append(s.own, at)
		} else {
			s.common = append(s.common, at)
		}
	}
}

// draw puts new numbers into the pipeline.
func (s stencil) draw(below, common int) {
	put := func(at, n int) {
		for i := at + stencilDigits - 1; i >= at; i-- {
			s.wire[i], n = '0'+byte(n%10), n/10
		}
	}
	for _, at := range s.own {
		put(at, rand.N(below))
	}
	for _, at := range s.common {
		put(at, common)
	}
}

// exchange sends the pipeline, and skips all its replies but the last few.
func (s stencil) exchange(c *proctest.Client, unread int) error {
	if _, err := c.Write(s.wire); err != nil {
		return err
	}
	for range s.commands - unread {
		if err := skipReply(c); err != nil {
			return err
		}
	}
	return nil
}

// skipReply reads a reply without copying it, unless it is an error.
func skipReply(c *proctest.Client) error {
	if first, err := c.In.Peek(1); err != nil || first[0] == '-' {
		_, err = c.Receive()
		return err
	}
	var scanner resp.Scanner
	for {
		if _, err := c.In.Peek(1); err != nil {
			return err
		}
		piece, _ := c.In.Peek(c.In.Buffered())
		n, done, err := scanner.Scan(piece)
		if _, _ = c.In.Discard(n); done || err != nil {
			return err
		}
	}
}
