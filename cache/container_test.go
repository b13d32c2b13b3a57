package cache

import (
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

var seeds = flag.Uint64("cache.seeds", 4, "number of seeds that each test with random commands runs")

// randomly makes random commands for containers.
type randomly struct{ *rand.Rand }

// containerCommands has a function for each type that returns a random command. key returns the name of a key that usually
// holds this type. TestContainersAsAWhole runs these commands, and so does the comparison with redis-server.
var containerCommands = map[Kind]func(r randomly, key func() string) []string{
	KindString:    randomly.stringCommand,
	KindList:      randomly.listCommand,
	KindHash:      randomly.hashCommand,
	KindSet:       randomly.setCommand,
	KindSortedSet: randomly.sortedSetCommand,
	KindStream:    randomly.streamCommand,
}

// element returns a random element. Many are equal, and a few are long.
func (r randomly) element() string {
	switch r.IntN(40) {
	case 0:
		return ""
	case 1:
		return strings.Repeat("long", 1+r.IntN(400))
	case 2:
		return strings.Repeat("x", r.IntN(300))
	case 3, 4, 5, 6:
		return strconv.Itoa(r.IntN(100_000) - 50_000)
	case 7:
		return strconv.FormatInt(int64(r.Uint64()), 10)
	case 8:
		return string([]byte{byte(r.Uint32()), byte(r.Uint32())})
	}
	return "element:" + strconv.Itoa(r.IntN(30))
}

// elements returns up to 3 elements, or seldom so many that the container becomes large.
func (r randomly) elements(more ...string) []string {
	n := 1 + r.IntN(3)
	if r.IntN(20) == 0 {
		n = 300
	}
	for range n {
		more = append(more, r.element())
	}
	return more
}

// number returns an argument that should be a number.
func (r randomly) number() string {
	switch r.IntN(20) {
	case 0:
		return []string{"9223372036854775807", "-9223372036854775808", "9223372036854775808", "4611686018427387904"}[r.IntN(4)]
	case 1:
		return []string{"", "x", "1.5", "+1", "01", " 1", "1e3", "inf", "-inf", "nan", "0x10"}[r.IntN(11)]
	}
	return strconv.Itoa(r.IntN(200) - 100)
}

// count returns the number of elements to pop or to return. It may be negative.
func (r randomly) count() string {
	if r.IntN(10) == 0 {
		return r.number()
	}
	return strconv.Itoa(r.IntN(50) - 10)
}

// picks returns a command for random elements.
func (r randomly) picks(name, key string) []string {
	if r.IntN(3) == 0 {
		return []string{name, key}
	}
	return []string{name, key, r.count()}
}

func (r randomly) scan(name, key string) []string {
	args := []string{name, key, []string{"0", "0", "0", "0", "x", "+0"}[r.IntN(6)]}
	for range r.IntN(3) {
		args = append(args, [][]string{{"MATCH", "*1*"}, {"match", "field:?"}, {"COUNT", "10000"}, {"count", r.number()}, {"TYPE", "x"}, {"MATCH"}}[r.IntN(6)]...)
	}
	return args
}

// general returns a command for keys of any type.
func (r randomly) general(key func() string) []string {
	switch r.IntN(12) {
	case 0:
		return []string{"DEL", key()}
	case 1:
		return []string{"RENAME", key(), key()}
	case 2:
		return []string{"COPY", key(), key(), "REPLACE"}
	case 3:
		return []string{"COPY", key(), key(), "DB", "1"}
	case 4:
		return []string{"MOVE", key(), strconv.Itoa(r.IntN(2))}
	case 5:
		return []string{"SET", key(), r.element()}
	case 6:
		return []string{"TYPE", key()}
	case 7:
		return []string{"PEXPIRE", key(), strconv.Itoa(r.IntN(500_000))}
	case 8:
		return []string{"PERSIST", key()}
	case 9:
		if r.IntN(20) == 0 {
			return []string{"FLUSHDB"}
		}
		return []string{"EXISTS", key()}
	case 10:
		if r.IntN(100) == 0 {
			return []string{"FLUSHALL"}
		}
		return []string{"OBJECT", "ENCODING", key()}
	}
	return []string{"GET", key()}
}

// command returns a random command for a container of any type.
func (r randomly) command() []string {
	kinds := slices.Sorted(maps.Keys(containerCommands))
	name := func(kind Kind) func() string {
		return func() string { return fmt.Sprint(kinds[int(kind)%len(kinds)], ":", r.IntN(8)) }
	}
	kind := Kind(r.IntN(len(kinds)))
	key := name(kind)
	if r.IntN(30) == 0 {
		key = func() string { return name(Kind(r.IntN(len(kinds))))() }
	}
	if r.IntN(12) == 0 {
		return r.general(key)
	}
	return containerCommands[kinds[kind]](r, key)
}

// dumps returns the DUMP of each key by database and name.
func (tc *testClient) dumps() map[string]string {
	all := map[string]string{}
	for _, sh := range tc.all.shards {
		for db, d := range sh.dicts {
			if d == nil {
				continue
			}
			for pn := range d.eachPage {
				for i := range d.st.pages.at(pn).each {
					it := d.item(pn, i)
					all[fmt.Sprintf("%d %s %d", db, it.key(), it.deadline())] = string(it.payload(&it.d.st.payloads))
				}
			}
		}
	}
	return all
}

// Random commands run while cuts begin and end. Each cut, loaded into another keyspace, must give the values of the instant
// of its beginning. In the end all memory must be free.
func TestContainersAsAWhole(t *testing.T) { // types:T7, types:T9
	for seed := range simtest.Rounds(*seeds) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			r := randomly{rand.New(rand.NewPCG(seed, 7))}
			tc := newTestClient(t)
			if seed%2 == 1 {
				tc.keys.restless()
			}
			type running struct {
				*Cut
				want  map[string]string
				other *testClient
				state uint64
			}
			var cuts []*running
			step := func(c *running) (done bool) {
				done = true
				for owner := range c.parts {
					if !c.parts[owner].ended {
						var items Items
						done = c.Step(owner, &items) && done
						require.NoError(t, c.other.all.Load(&items, 0))
						c.state += items.State()
					}
				}
				return done
			}
			check := func(c *running) {
				require.Equal(t, c.want, c.other.dumps())
				again, state := c.other.all.Cut(), uint64(0)
				for owner := range again.parts {
					for !again.parts[owner].ended {
						var items Items
						again.Step(owner, &items)
						state += items.State()
					}
				}
				require.Equal(t, c.state, state, "replicas with the same content have the same state")
			}
			for n := range simtest.Rounds(6000) {
				tc.now += 10
				tc.db = r.IntN(2)
				if seed%4 < 2 {
					tc.keys.annexFrom(4 << 10)
				}
				tc.do(r.command()...)
				if n%10 == 0 {
					tc.all.Free()
				}
				if r.IntN(200) == 0 && len(cuts) < 3 {
					c := &running{Cut: tc.all.Cut(), want: tc.dumps(), other: newTestClient(t)}
					c.other.keys.layout.HashKey = [2]uint64{seed, 99}
					cuts = append(cuts, c)
				}
				for i := 0; i < len(cuts); i++ {
					if r.IntN(20) != 0 {
						continue
					}
					if c := cuts[i]; r.IntN(50) == 0 { // as if its disk had failed
						for owner := range c.parts {
							c.End(owner)
						}
					} else if !step(c) {
						continue
					} else {
						check(c)
					}
					cuts = slices.Delete(cuts, i, i+1)
					i--
				}
			}
			for _, c := range cuts {
				for !step(c) {
				}
				check(c)
			}
			for db := range 2 {
				tc.db = db
				for _, d := range tc.dumpsKeys(db) {
					tc.do("DEL", d)
				}
			}
			for tc.all.Free() {
			}
			for _, st := range tc.keys.stores {
				assert.Zero(t, st.slabs.Used, "bytes of cells in use")
				assert.Zero(t, st.containers.cells.live, "blocks in use")
				assert.Zero(t, st.containers.views, "views")
				assert.Zero(t, st.blobs.live, "blobs")
				assert.Zero(t, *st.annexed(), "annexes")
			}
		})
	}
}

// dumpsKeys returns the names of all keys in a database, expired ones included.
func (tc *testClient) dumpsKeys(db int) (keys []string) {
	for name := range tc.dumps() {
		if f := strings.Fields(name); f[0] == strconv.Itoa(db) {
			keys = append(keys, f[1])
		}
	}
	return keys
}
