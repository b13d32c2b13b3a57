//go:build processes

package processes

import (
	"crypto/rand"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/config"
	"duva/resp/proctest"
)

// distantTrio is three replicated nodes that reach each other through a slowLink.
type distantTrio struct {
	*servers
	links []*slowLink
}

func startDistantTrio(t testing.TB, settings ...string) *distantTrio {
	r := &distantTrio{servers: newServers(t, 3)}
	var join []string
	for i, own := range r.addresses {
		join = append(join, proxied(own))
		r.links = append(r.links, startSlowLink(t, config.PeerAddress(join[i]), config.PeerAddress(own)))
	}
	r.settings = append(settings, "--replicated", "--cluster-announce-ip", proxyHost, "--join", strings.Join(join, ","))
	for i := range 3 {
		r.start(i)
	}
	for i := range 3 {
		r.awaitReady(i)
	}
	return r
}

// replicationAt returns that section of INFO, or "" if the node does not answer.
func replicationAt(address string) string {
	v, _ := proctest.Ask(address, "INFO", "replication")
	return string(v.Text)
}

func (r *distantTrio) leader() (i int) {
	leads := func(address string) bool { return strings.Contains(replicationAt(address), "replicated_role:leader") }
	r.await(func() bool {
		i = slices.IndexFunc(r.addresses, leads)
		return i >= 0
	}, "no node leads")
	return i
}

// carried returns the bytes that all links have carried.
func (r *distantTrio) carried() (bytes int64) {
	for _, l := range r.links {
		bytes += l.carried.Load()
	}
	return bytes
}

// randomValue returns a value that cannot be compressed.
func randomValue(bytes int) string {
	value := make([]byte, bytes)
	_, _ = rand.Read(value) // it never fails
	return string(value)
}

// BenchmarkCatchUp lets a follower miss 16 MB of values, and return over a slow link. It reports the bytes that the
// node gets for each missing one until it is ready. For a snapshot, maxdisk keeps the log short.
func BenchmarkCatchUp(b *testing.B) {
	const half = 25 * time.Millisecond
	for _, link := range []struct {
		name string
		linkShape
	}{{"2MB", linkShape{rate: 2e6}}, {"50ms", linkShape{delay: half}}, {"2MB+50ms", linkShape{2e6, half}}} {
		b.Run("log/"+link.name, func(b *testing.B) { startDistantTrio(b).catchUp(b, link.linkShape, false) })
		b.Run("snapshot/"+link.name, func(b *testing.B) {
			startDistantTrio(b, "--maxdisk", "48mb").catchUp(b, link.linkShape, true)
		})
		b.Run("memory/"+link.name, func(b *testing.B) {
			startDistantTrio(b, "--storage", "memory").catchUp(b, link.linkShape, true)
		})
	}
}

func (r *distantTrio) catchUp(b *testing.B, shape linkShape, bySnapshot bool) {
	const keys, valueBytes = 160, 100_000
	leader := r.leader()
	away, value := (leader+1)%3, randomValue(valueBytes)
	r.kill(away)
	for i := range keys {
		r.order(r.addresses[leader], "SET", strconv.Itoa(i), value)
	}
	r.links[away].set(shape)
	r.links[leader].set(shape) // the leader may send on a connection that the follower has opened
	before := r.carried()
	b.ResetTimer()
	r.start(away)
	if bySnapshot {
		receives := regexp.MustCompile(`catch_up_snapshot_received_bytes:[1-9]`)
		r.await(func() bool { return receives.MatchString(replicationAt(r.addresses[away])) }, "no snapshot is sent")
	}
	r.awaitReady(away)
	b.StopTimer()
	ratio := float64(r.carried()-before) / (keys * valueBytes)
	b.ReportMetric(ratio, "sent/missing")
	assert.InDelta(b, 1.15, ratio, 0.15)
}

// BenchmarkDistantNodes has 50 ms in each direction between three nodes. At each of them, 32 clients write values of
// 16 KB for 20 s.
func BenchmarkDistantNodes(b *testing.B) {
	r, value := startDistantTrio(b), randomValue(16_000)
	for _, l := range r.links {
		l.set(linkShape{delay: 50 * time.Millisecond})
	}
	term := func() string {
		return regexp.MustCompile(`term=\d+`).FindString(replicationAt(r.addresses[r.leader()]))
	}
	before, end := term(), time.Now().Add(20*time.Second)
	var clients sync.WaitGroup
	var writes atomic.Int64
	b.ResetTimer()
	for i := range 3 * 32 {
		c, err := proctest.Dial("tcp", r.addresses[i%3])
		require.NoError(b, err)
		clients.Go(func() {
			defer c.Close()
			for ; err == nil && time.Now().Before(end); writes.Add(1) {
				_, err = c.Do("SET", strconv.Itoa(i), value)
			}
			assert.NoError(b, err)
		})
	}
	clients.Wait()
	b.ReportMetric(float64(writes.Load())/b.Elapsed().Seconds(), "writes/s")
	assert.Equal(b, before, term())
	assert.Greater(b, r.carried(), writes.Load()*int64(len(value)))
}
