//go:build interop

package interop

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"duva/resp"
	"duva/resp/proctest"
)

var (
	interopCommands = flag.Int("interop.commands", 50_000, "random commands that are compared with redis-server")
	interopSeed     = flag.Uint64("interop.seed", 1, "seed of the commands")
)

// step is a command, or a group of commands that belong together. Usually each command has one reply. A
// muted group has fewer replies; the last one is the bulk string at its end.
type step struct {
	commands [][]string
	bytes    []byte
	muted    string
	replies  []string
}

// stream has random commands with the replies of redis-server.
type stream struct {
	steps []step
	seed  uint64
}

func makeStream(t testing.TB, seed uint64, commands int) *stream {
	g := &generator{rand.New(rand.NewPCG(seed, 1))}
	s := &stream{seed: seed}
	redis := dial(t, "unix", startRedis(t, redisSettings...))
	recorded = time.Now()
	for n := 0; n < commands; n += len(s.steps[len(s.steps)-1].commands) {
		next := g.step()
		next.record(redis)
		s.steps = append(s.steps, next)
	}
	return s
}

// step makes the next step. It sends some commands as inline commands.
func (g *generator) step() (s step) {
	if g.IntN(60) == 0 {
		s = g.episode()
	} else {
		s.commands = [][]string{g.command()}
	}
	for _, args := range s.commands {
		if line, ok := inline(args); ok && g.IntN(12) == 0 {
			s.bytes = append(s.bytes, line...)
		} else {
			s.bytes = resp.AppendCommandString(s.bytes, args...)
		}
	}
	return s
}

// inline returns a command in inline form. ok is false if that is not possible.
func inline(args []string) (line string, ok bool) {
	for i, a := range args {
		if len(a) > 1000 || i == 0 && a == "" {
			return "", false
		}
		line += " " + fmt.Sprintf("%+q", a)
		if strings.Contains(line, `\u`) || strings.Contains(line, `\v`) || strings.Contains(line, `\f`) {
			return "", false // these are escapes of Go, not of Redis
		}
	}
	return line[1:] + "\r\n", true
}

// record runs a step on Redis and keeps the replies. It does not pipeline a step with AUTH, because Redis leaves out the reply to a wrong
// password if other replies wait.
func (s *step) record(redis *testClient) {
	if !slices.ContainsFunc(s.commands[1:], func(args []string) bool { return args[0] == "AUTH" }) {
		redis.send(string(s.bytes))
		s.replies = s.read(redis)
		return
	}
	for i, args := range s.commands {
		redis.send(request(args...))
		s.replies = append(s.replies, (&step{commands: s.commands[i : i+1]}).read(redis)...)
	}
}

// read reads the replies to a step.
func (s *step) read(p *testClient) (replies []string) {
	for len(replies) < len(s.commands) {
		b, err := proctest.ReadReply(p.In)
		require.NoError(p.t, err, "after %.100q, replies %.500q", b, replies)
		reply := string(b)
		if reply[0] == '>' { // an invalidation may arrive between any replies
			continue
		}
		replies = append(replies, reply)
		if s.muted != "" && replies[len(replies)-1] == bulk(s.muted) {
			break
		}
	}
	return replies
}

// compare reads the replies to the steps and compares them with those of redis-server.
func (s *stream) compare(t *testing.T, p *testClient, steps []step) {
	t.Helper()
	wrong, at := 0, 0
	defer func() {
		if at < len(steps) {
			t.Logf("ended at step %d:\n%s", at, history(steps, at))
		}
	}()
	for i := range steps {
		want, got := steps[i].replies, steps[i].read(p)
		require.Len(t, got, len(want), "replies to %.300q", steps[i].commands)
		for j := range want {
			args := []string{"(muted)"}
			if steps[i].muted == "" {
				args = steps[i].commands[j]
			}
			ok, wanted, had := same(args, want[j], got[j])
			if ok {
				continue
			}
			t.Errorf("step %d: %.300q\n got %.2000q\nwant %.2000q\nbefore:\n%s", i, args, had, wanted, history(steps, i))
			if wrong++; wrong > 10 {
				t.FailNow()
			}
		}
		at++
	}
}

// history returns the steps before a step.
func history(steps []step, at int) string {
	var b strings.Builder
	for i := max(0, at-14); i <= at; i++ {
		fmt.Fprintf(&b, "  %.400q -> %.300q\n", steps[i].commands, steps[i].replies)
	}
	return b.String()
}

// play sends the steps one by one, and waits for the replies to each.
func (s *stream) play(t *testing.T, network string, steps []step) {
	p := startCompared(t, network, ourSettings...).dial()
	for i := range steps {
		p.send(string(steps[i].bytes))
		s.compare(t, p, steps[i:i+1])
	}
}

// send sends the input in pieces of the given sizes, and reads the replies at the same time.
func (s *stream) send(t *testing.T, network string, steps []step, size func() int) {
	p := startCompared(t, network, ourSettings...).dial()
	var all []byte
	for i := range steps {
		all = append(all, steps[i].bytes...)
	}
	var wg sync.WaitGroup
	wg.Go(func() {
		for rest := all; len(rest) > 0; {
			n := min(size(), len(rest))
			_ = p.SetWriteDeadline(time.Now().Add(*proctest.Patience))
			if _, err := p.Write(rest[:n]); err != nil {
				t.Error("send", err)
				return
			}
			rest = rest[n:]
		}
	})
	s.compare(t, p, steps)
	wg.Wait()
}

func TestRepliesAreThoseOfRedis(t *testing.T) { // seed:C1, seed:C2, seed:C3, seed:C4, seed:C6, seed:C7, seed:C10, seed:L1, seed:P1, seed:P4, seed:P5, seed:Q2, seed:Q4
	seed := *interopSeed
	s := makeStream(t, seed, *interopCommands)
	some := func(n int) []step { return s.steps[:min(n, len(s.steps))] }
	onBothPaths(t, func(t *testing.T, network string) {
		t.Run("pipelined", func(t *testing.T) { // cut at random places
			r := rand.New(rand.NewPCG(seed, 2))
			s.send(t, network, s.steps, func() int { return 1 + r.IntN(1<<r.IntN(17)) })
		})
		t.Run("one at a time", func(t *testing.T) {
			s.play(t, network, some(5000))
		})
		t.Run("byte by byte", func(t *testing.T) {
			s.send(t, network, some(1000), func() int { return 1 })
		})
	})
}
