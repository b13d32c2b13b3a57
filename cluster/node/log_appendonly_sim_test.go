package node_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"duva/actor"
	"duva/cluster/node"
	"duva/cluster/node/nodetest"
	"duva/config"
)

// stallingJournal is a log that can end, and that holds back entries on demand.
type stallingJournal struct {
	fakeJournal
	log manualLog
}

func (*stallingJournal) Void() error     { return nil }
func (*stallingJournal) Retire() bool    { return true }
func (*stallingJournal) End(done func()) { done() }
func (*stallingJournal) Delete() error   { return nil }

func (j *stallingJournal) Propose(shard int, id uint64, entry []byte) bool {
	return j.log.Propose(shard, id, entry)
}

// start is a value for nodetest.Options.Node. It serves one seed, because several run at the same time.
func (j *stallingJournal) start(sys *actor.System, cfg *config.Config, ports node.Ports) *node.Node {
	c := &fakeCluster{sys: sys, shards: []*fakeLog{node.Whole: {}}}
	c.self = actor.Spawn[func()](sys, "log", 1<<10, c)
	*j = stallingJournal{fakeJournal{c}, manualLog{fakeCluster: c}}
	ports.Journal = j
	c.node = node.New(sys, cfg, ports)
	c.self.Tell(func() { c.lead(node.Whole, true) })
	return c.node
}

// withLog returns the options of one world whose node has this value of appendonly.
func withLog(appendonly string, settings ...string) nodetest.Options {
	o := nodetest.Options{Seeds: 1, Settings: append(settings, "--appendonly", appendonly)}
	if appendonly == "yes" {
		o.Node = new(stallingJournal).start
	}
	return o
}

// resume commits the entries that were held back.
func (j *stallingJournal) resume() {
	for _, end := range j.log.held {
		j.self.Tell(func() { end(false) })
	}
	j.log.holds, j.log.held = false, nil
}

func TestNoWriteOvertakesTheLastEntryOfALog(t *testing.T) {
	j := new(stallingJournal)
	options := nodetest.Options{Seeds: 1, Node: j.start, Settings: []string{"--appendonly", "yes"}}
	nodetest.Run(t, options, func(t *testing.T, w *nodetest.World) {
		waitForLog(w)
		j.log.holds = true
		var clients []*nodetest.Pipeline
		for _, command := range []string{"INCR n", "CONFIG SET appendonly no", "INCR n"} {
			clients = append(clients, w.Pipeline(words(command)))
			w.RunFor(500 * time.Millisecond)
		}
		j.resume()
		for i, want := range words(":1 +OK :2") {
			assert.Equal(t, want, clients[i].Wait()[0])
		}
	})
}
