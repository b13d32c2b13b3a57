package cache

import (
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"duva/resp"
)

// testNow is the initial time of a testClient, in 2024.
const testNow = 1_710_000_000_000

// testClient runs commands on its own keyspace, with all owners held.
type testClient struct {
	t     testing.TB
	keys  *Keyspace
	all   *Space
	table *Table
	now   Millis
	seed  uint64
	db    int
	proto int8
	steps int // number of slices of the last walk
}

func newTestClient(t testing.TB) *testClient {
	l := Layout{Shards: 16, Owners: 4, Databases: 16, HashKey: [2]uint64{1, 2}}
	require.NoError(t, l.Validate())
	k := NewKeyspace(l)
	k.All().SetRecycler(new(scrubber))
	return &testClient{t: t, keys: k, all: k.All(), table: testTable(), now: testNow}
}

// testTable returns the table that all test clients share.
var testTable = sync.OnceValue(func() *Table { return NewTable(Commands) })

// do runs a command and returns the raw reply.
func (tc *testClient) do(args ...string) string {
	b := make([][]byte, len(args))
	for i, a := range args {
		b[i] = []byte(a)
	}
	r := resp.Reply{Proto: tc.proto}
	if cmd := tc.table.Resolve(b, &r); cmd != nil {
		tc.run(tc.call(cmd, b, &r))
	}
	for _, st := range tc.keys.stores {
		if st.unsettled() {
			tc.t.Fatalf("%s leaves released cells behind", args[0])
		}
	}
	return string(r.AppendTo(nil))
}

func (tc *testClient) call(cmd *Command, args [][]byte, r *resp.Reply) *Call {
	tc.seed++
	c := &Call{Cmd: cmd, Args: args, DB: tc.db, Now: tc.now, Seed: tc.seed, Reply: r}
	n, _ := cmd.CountKeys(args)
	for i := range n {
		c.Keys = append(c.Keys, tc.keys.layout.Key(args[cmd.KeyAt(args, i)]))
	}
	return c
}

func (tc *testClient) run(c *Call) {
	if c.Cmd.Walk == nil {
		tc.all.Do(c)
		return
	}
	tc.steps = 0
	w := c.Cmd.Walk(&tc.keys.layout, c)
	for ; !w.Done(); tc.steps++ {
		w.Step(tc.keys.Owned(tc.keys.layout.Owner(w.Shard())))
	}
	w.Finish()
}
