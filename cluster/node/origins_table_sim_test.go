package node_test

import (
	"bytes"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor"
	"duva/cluster/node"
	"duva/cluster/node/nodetest"
	"duva/cluster/origin"
	"duva/config"
)

// hashTable presents the rows of the simulated origin as hashes. The name of a row is "row:" and the texts of its stars
// with | between them. The column stock has a default, and each store of a row fails.
type hashTable struct {
	*nodetest.Origin
	stalls bool   // the next list waits for a call of resume
	resume func() // nil: no list has waited
}

func (*hashTable) HasPreset(column []byte) bool { return string(column) == "stock" }

func (o *hashTable) Load(key origin.Key, done func(origin.Found, error)) {
	key.Name = append([]byte("row:"), bytes.Join(key.Stars, []byte("|"))...)
	o.Origin.Load(key, func(f origin.Found, err error) {
		if f.Exists {
			f.Fields, f.Value = [][]byte{[]byte("version"), f.Value}, nil
		}
		done(f, err)
	})
}

func (o *hashTable) Store(outbox string, from, to uint64, writes []origin.Write, done func(int, error)) {
	if len(writes) > 0 {
		done(-1, origin.ErrNotSent)
		return
	}
	o.Origin.Store(outbox, from, to, writes, done)
}

func (o *hashTable) List(glob string, after []byte, done func([][]byte, []byte, error)) {
	o.Origin.List(glob, after, func(keys [][]byte, next []byte, err error) {
		if o.stalls {
			o.stalls, o.resume = false, func() { done(keys, next, err) }
			return
		}
		done(keys, next, err)
	})
}

// withHashTable runs a scene on a server with a log, whose origin is a hashTable.
func withHashTable(t *testing.T, pattern, options string, scene func(*testing.T, *nodetest.World, *hashTable)) {
	var table *hashTable
	start := func(sys *actor.System, cfg *config.Config, ports node.Ports) *node.Node {
		table = &hashTable{Origin: ports.Origins[0].(*nodetest.Origin)}
		ports.Origins = []origin.Origin{table}
		return new(stallingJournal).start(sys, cfg, ports)
	}
	line := "--origin " + pattern + " postgres://simulated/db table rows as hash " + options
	o := nodetest.Options{Seeds: 1, Node: start, Settings: []string{"--appendonly", "yes", line}}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		waitForLog(w)
		w.RunFor(2 * time.Second)
		scene(t, w, table)
	})
}

func TestARowThatOnlyALaterSplitOfItsKeyFindsIsRefused(t *testing.T) {
	withHashTable(t, "row:*:*", "ttl 1h", func(t *testing.T, w *nodetest.World, table *hashTable) {
		table.Change("row:a|b:c")
		table.Change("row:x:y|z")
		assert.Equal(t, `"v1" nil`, inOnePipeline(w, "HGET row:a:b:c version; HGET row:d:e:f version"))
		assert.Contains(t, inOnePipeline(w, "HGET row:x:y:z version"), `the row ["x:y" "z"] has no key`)
	})
}

func TestNoCommandGuessesADefaultWhileTheOriginIsDown(t *testing.T) {
	withHashTable(t, "row:*", "ttl 1h write behind", func(t *testing.T, w *nodetest.World, _ *hashTable) {
		require.Equal(t, ":1", inOnePipeline(w, "HSET row:a name x"))
		assert.Contains(t, inOnePipeline(w, "HINCRBY row:a stock 1"), `needs the default of the column "stock"`)
		assert.Equal(t, ":1", inOnePipeline(w, "HINCRBY row:a visits 1"))
	})
}

func TestATransactionThatCreatesARowMayGiveAFieldItsFirstValue(t *testing.T) {
	withHashTable(t, "row:*", "ttl 1h write behind", func(t *testing.T, w *nodetest.World, _ *hashTable) {
		assert.Contains(t, inOnePipeline(w, "MULTI; HSET row:a name x; HINCRBY row:a stock 1; EXEC"), "ORIGIN refused")
		assert.Contains(t, inOnePipeline(w,
			"MULTI; HSET row:b name x; HSETNX row:b stock 5; HINCRBY row:b stock 1; EXEC"), "[:1 :1 :6]")
	})
}

func TestAnIndexGetsARowThatIsAddedWhileItsTableIsListed(t *testing.T) {
	withHashTable(t, "row:*", "ttl 0 follow yes", func(t *testing.T, w *nodetest.World, table *hashTable) {
		table.Change("row:a")
		require.Equal(t, "+OK :1", inOnePipeline(w, "FT.CREATE i PREFIX 1 row: SCHEMA version TAG; ORIGIN FILL *"))
		table.stalls = true
		reconnect(w)
		w.Await("the list", time.Minute, func() bool { return table.resume != nil })
		table.Tamper("row:b")
		reconnect(w)
		w.RunFor(2 * time.Second)
		table.resume()
		w.RunFor(5 * time.Second)
		assert.Equal(t, "[:2]", inOnePipeline(w, "FT.SEARCH i * LIMIT 0 0"))
	})
}
