//go:build interop

package interop

import (
	"math/rand/v2"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
)

// groupLines are commands for the streams s and named. # is an id, and ? a small number. No entry becomes idle for long enough to be claimed,
// because the servers have different times: package cache compares that.
var groupLines = strings.Split("XADD s 1-* f v; XADD s 1-* f v; XADD s 1-* f v; XADD s ACKED MAXLEN 20 1-* f v; XTRIM s MAXLEN 40 DELREF;"+
	"XREADGROUP GROUP g? c? COUNT 3 STREAMS s >; XREADGROUP GROUP g? c? COUNT 2 CLAIM 100000000 STREAMS s >; XACK s g? # #;"+
	"XNACK s g? SILENT IDS 2 # #; XNACK s g? FATAL IDS 1 #; XNACK s g? FAIL IDS 1 # RETRYCOUNT ? FORCE; XDELEX s ACKED IDS 2 # #; XDELEX s DELREF IDS 1 #;"+
	"XACKDEL s g? ACKED IDS 2 # #; XACKDEL s g? IDS 1 #; XINFO GROUPS s; XPENDING s g?; XREAD STREAMS s +;"+
	"XADD named IDMP p? m?? * f v; XADD named IDMPAUTO auto * f ?; XLEN named", ";")

// clockTimes matches the times since 1970 in a reply, and the ids that come from them.
var clockTimes = regexp.MustCompile(`(\$\d+\r\n|:)1\d{12}(-\d+)?\r|radix-tree-nodes\r\n:\d+`)

// groupScript sends the same random commands to servers, whose replies must be equal.
type groupScript struct {
	*rand.Rand
	t     *testing.T
	added int
}

func (g *groupScript) run(n int, servers ...*testClient) {
	for range n {
		line := groupLines[g.IntN(len(groupLines))]
		if strings.Contains(line, "1-*") {
			g.added++
		}
		for strings.ContainsAny(line, "#?") {
			line = strings.Replace(strings.Replace(line, "#", "1-"+strconv.Itoa(max(0, g.added-g.IntN(25))), 1), "?", strconv.Itoa(g.IntN(2)), 1)
		}
		g.same(line, servers...)
	}
}

func (g *groupScript) same(lines string, servers ...*testClient) {
	for line := range strings.SplitSeq(lines, ";") {
		want := servers[0].do(strings.Fields(line)...)
		require.NotRegexp(g.t, "^-", want, line)
		for _, p := range servers[1:] {
			require.Equal(g.t, clockTimes.ReplaceAllString(want, ""), clockTimes.ReplaceAllString(p.do(strings.Fields(line)...), ""), line)
		}
	}
}

const (
	groupSetup = "XGROUP CREATE s g0 0 MKSTREAM; XGROUP CREATE s g1 0; XADD named * f v; XCFGSET named IDMP-DURATION 86400 IDMP-MAXSIZE 3"
	groupState = "XINFO STREAM s FULL COUNT 0; XINFO STREAM named FULL COUNT 0"
)

func TestReleasesAndProducersAreThoseOfRedis(t *testing.T) {
	for i, appendOnly := range []string{"no", "yes"} {
		t.Run("appendonly "+appendOnly, func(t *testing.T) {
			ourDir, theirDir := t.TempDir(), t.TempDir()
			server := startProcess(t, "--dir", ourDir, "--appendonly", appendOnly)
			g := groupScript{Rand: rand.New(rand.NewPCG(1, uint64(i))), t: t}
			redis, ours := dial(t, "unix", startRedis(t, "--dir", theirDir)), server.dial()
			g.same(groupSetup, redis, ours)
			for _, proto := range []string{"3", "2"} {
				redis.do("HELLO", proto)
				ours.do("HELLO", proto)
				g.run(700, redis, ours)
			}
			g.same("XADD s 1-* f v; XNACK s g0 FAIL IDS 1 1-"+strconv.Itoa(g.added)+" FORCE; SAVE;"+groupState, redis, ours)
			server.Kill()
			g.same(groupState, redis, dial(t, "unix", startRedis(t, "--dir", ourDir)), startProcess(t, "--dir", theirDir).dial())
			restarted := startProcess(t, "--dir", ourDir, "--appendonly", appendOnly).dial()
			g.same(groupState, redis, restarted)
			g.run(100, redis, restarted)
		})
	}
}

// BenchmarkGroups compares the commands of Redis 8 for streams with redis-server, in pipelines of 16 from 50 clients. The metrics are ratios:
// below 1, this program needs less.
//
//	go test -tags interop ./cluster/tests/interop -run - -bench Groups -benchtime 1x
func BenchmarkGroups(b *testing.B) {
	const clients, pipeline, slice = 50, 16, 20_000
	const add, read = "XADD @ # field 0123456789; ", "XREADGROUP GROUP g c COUNT 1 STREAMS @ >; "
	for _, bb := range []struct{ name, lines string }{ // @ is the stream of a client, and # a new number for each round
		{"XACK", add + read + "XACK @ g #"},
		{"XACKDEL", add + read + "XACKDEL @ g ACKED IDS 1 #"},
		{"XDELEX", add + "XDELEX @ DELREF IDS 1 #"},
		{"XNACK and CLAIM", add + read + "XNACK @ g FAIL IDS 1 #; XREADGROUP GROUP g d COUNT 1 CLAIM 60000 STREAMS @ >; XACK @ g #"},
		{"XADD DELREF", "XADD @ DELREF MAXLEN 1000 # field 0123456789"},
		{"XADD IDMP", "XADD @ MAXLEN ~ 1000 IDMP producer message:# * field 0123456789"},
		{"XADD IDMPAUTO", "XADD @ MAXLEN ~ 1000 IDMPAUTO producer * field #"},
	} {
		b.Run(bb.name, func(b *testing.B) {
			lines := strings.Split(bb.lines, "; ")
			compare(b, slice, func(r *rival) func(int) {
				all, rounds := make([]*testClient, clients), make([]int, clients)
				for i := range all {
					all[i] = r.dial()
					all[i].do("XGROUP", "CREATE", "s"+strconv.Itoa(i), "g", "0", "MKSTREAM")
				}
				return func(n int) {
					var wg sync.WaitGroup
					for i, c := range all {
						wg.Go(func() {
							for range n / clients / pipeline {
								var input strings.Builder
								for range pipeline {
									rounds[i]++
									for _, line := range lines {
										line = strings.ReplaceAll(strings.ReplaceAll(line, "@", "s"+strconv.Itoa(i)), "#", strconv.Itoa(rounds[i]))
										input.WriteString(request(strings.Fields(line)...))
									}
								}
								c.send(input.String())
								for range pipeline * len(lines) {
									c.read()
								}
							}
						})
					}
					wg.Wait()
				}
			})
		})
	}
}
