//go:build processes

package processes

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"duva/resp"
	"duva/resp/proctest"
	"duva/resp/redistest"
)

// Each pattern keeps its invariant in each mode, however its commands are batched. Redis is the first mode: a pattern
// that fails there demands too much.
func TestProcessesKeepTheInvariantsOfPatterns(t *testing.T) {
	t.Run("Redis", func(t *testing.T) {
		testbed{network: "unix", addresses: []string{redistest.Listen(t, redistest.Redis(t))}}.runPatterns(t)
	})
	t.Run("standalone", func(t *testing.T) {
		t.Setenv("GOMAXPROCS", "8") // so that many actors run the parts of a pipeline
		testbed{addresses: startStandalone(t).addresses}.runPatterns(t)
	})
	t.Run("log", func(t *testing.T) {
		t.Parallel()
		testbed{addresses: startStandalone(t, "--appendonly", "yes").addresses}.runPatterns(t)
	})
	t.Run("replicated", func(t *testing.T) {
		t.Parallel()
		r := startTrio(t)
		leader, followers := r.roles()
		addresses := []string{r.addresses[followers[0]], r.addresses[leader], r.addresses[followers[1]]}
		t.Run("whole", testbed{addresses: addresses}.runPatterns)
		r.order(addresses[0], "CLUSTER", "SPLIT", "FORCE")
		r.await(func() bool {
			v, _ := proctest.Ask(addresses[0], "INFO", "cluster")
			return field(string(v.Text), "cluster_shards") == 3 && field(string(v.Text), "cluster_moves") == 0
		}, "the shard does not split")
		t.Run("split", testbed{addresses: addresses, sharded: true}.runPatterns)
	})
	t.Run("sharded", func(t *testing.T) {
		t.Parallel()
		s := startServers(t, 3)
		t.Run("moved", testbed{addresses: s.addresses, sharded: true, redirects: true}.runPatterns)
		for _, address := range s.addresses {
			s.order(address, "CONFIG", "SET", "redirect", "forward")
		}
		t.Run("forward", testbed{addresses: s.addresses, sharded: true}.runPatterns)
	})
}

// testbed is a server or a cluster in one mode.
type testbed struct {
	network   string   // "": TCP
	addresses []string // clients use them in turn
	sharded   bool     // the keys of a transaction need the same hash tag
	redirects bool     // so do those of a connection, which must go to their leader
}

// batching is a way to send the requests of a pattern.
type batching struct {
	name    string
	clients int
	batch   int // requests for each call of send
	atomic  bool
	send    func(*proctest.Client, ...[]string) ([]resp.Value, error)
}

var batchings = []batching{
	{name: "one client", clients: 1, batch: 1, send: sendSingly},
	{name: "pipeline", clients: 1, batch: 20, send: sendPipeline},
	{name: "transaction", clients: 1, batch: 20, send: sendTransaction, atomic: true},
	{name: "50 clients", clients: 50, batch: 1, send: sendPipeline},
}

func sendSingly(c *proctest.Client, commands ...[]string) (replies []resp.Value, err error) {
	for _, args := range commands {
		reply, err := sendPipeline(c, args)
		if err != nil {
			return nil, err
		}
		replies = append(replies, reply...)
	}
	return replies, nil
}

func sendPipeline(c *proctest.Client, commands ...[]string) (replies []resp.Value, err error) {
	if err := c.Send(commands...); err != nil {
		return nil, err
	}
	for _, args := range commands {
		reply, err := c.Receive()
		if err != nil {
			return nil, fmt.Errorf("%.40q: %w", args, err)
		}
		replies = append(replies, reply)
	}
	return replies, nil
}

// sendTransaction returns no replies if a watched key has changed.
func sendTransaction(c *proctest.Client, commands ...[]string) ([]resp.Value, error) {
	replies, err := sendPipeline(c, slices.Concat([][]string{{"MULTI"}}, commands, [][]string{{"EXEC"}})...)
	if err != nil {
		return nil, err
	}
	replies = replies[len(replies)-1].List
	for i, reply := range replies {
		if reply.Err() != "" {
			return nil, fmt.Errorf("%.40q: %s", commands[i], reply.Err())
		}
	}
	return replies, nil
}

// trial is the run of one pattern with one batching.
type trial struct {
	*testing.T
	testbed
	batching
	connections []*proctest.Client // one for each client
	other       *proctest.Client   // of a further client, at another node than the first one if the mode allows that
}

func (d testbed) runPatterns(t *testing.T) {
	if d.redirects {
		if reply, _ := proctest.Ask(d.addresses[0], "DEL", patternTag); strings.HasPrefix(reply.Err(), "MOVED ") {
			d.addresses = strings.Fields(reply.Err())[2:]
		}
		d.addresses = d.addresses[:1]
	}
	for _, p := range patterns {
		for _, b := range batchings {
			if p.needsClock && b.atomic {
				continue
			}
			t.Run(p.name+"/"+b.name, func(t *testing.T) {
				r := &trial{T: t, testbed: d, batching: b, other: d.connect(t, 1)}
				for i := range b.clients {
					r.connections = append(r.connections, d.connect(t, i))
				}
				p.run(r)
			})
		}
	}
}

func (d testbed) connect(t *testing.T, i int) *proctest.Client {
	return proctest.Connect(t, cmp.Or(d.network, "tcp"), d.addresses[i%len(d.addresses)])
}

// patternTag is the hash tag of all keys in a mode that redirects.
const patternTag = "{patterns}"

// key returns a key of this trial. All these keys have the same slot.
func (r *trial) key(name string) string {
	if r.redirects {
		return patternTag + r.Name() + name
	}
	return "{" + r.Name() + "}" + name
}

// spreadKey returns a key of this trial in a slot of its own, if the mode allows that.
func (r *trial) spreadKey(name string) string {
	if r.redirects || r.sharded && r.atomic {
		return r.key(name)
	}
	return r.Name() + name
}

// do runs a command as the further client.
func (r *trial) do(args ...string) resp.Value {
	reply, err := r.other.Do(args...)
	require.NoError(r, err)
	return reply
}

// eachClient calls f for all clients at the same time.
func (r *trial) eachClient(f func(i int, c *proctest.Client) error) {
	var wg sync.WaitGroup
	errs := make([]error, r.clients)
	for i, c := range r.connections {
		wg.Go(func() { errs[i] = f(i, c) })
	}
	wg.Wait()
	require.NoError(r, errors.Join(errs...))
}

// requests sends n requests with equal numbers of commands, and returns the replies of each.
func (r *trial) requests(n int, request func(i int) [][]string) [][]resp.Value {
	all := make([][]resp.Value, n)
	r.eachClient(func(client int, c *proctest.Client) error {
		for first := client * r.batch; first < n; first += r.clients * r.batch {
			var commands [][]string
			count := min(r.batch, n-first)
			for i := range count {
				commands = append(commands, request(first+i)...)
			}
			replies, err := r.send(c, commands...)
			if err != nil {
				return err
			}
			copy(all[first:], slices.Collect(slices.Chunk(replies, len(commands)/count)))
		}
		return nil
	})
	return all
}

// repeat sends a command n times, and returns the replies.
func (r *trial) repeat(n int, args ...string) []resp.Value {
	return slices.Concat(r.requests(n, func(int) [][]string { return [][]string{args} })...)
}

// observe lets the further client call look until that reports the end. The returned function waits for this.
func (r *trial) observe(look func(c *proctest.Client) (end bool, err error)) (wait func()) {
	result := make(chan error, 1)
	go func() {
		for {
			if end, err := look(r.other); end || err != nil {
				result <- err
				return
			}
		}
	}()
	return func() { require.NoError(r, <-result) }
}
