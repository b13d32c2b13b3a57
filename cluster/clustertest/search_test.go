package clustertest

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"duva/actor/sim/simtest"
	"duva/cluster/node/nodetest"
)

// progress is the state of a document or an index that goes through numbered stages, one command after another. Stage 0 is before its
// creation.
type progress struct {
	name         string
	acked, begun int // the last stage whose command has its reply, and the last one whose command was sent
}

// searchWorkload has clients that write documents, create and drop indexes, and search. A search must show each document, and find each
// index, in a stage that it had at some time between the command and the reply.
type searchWorkload struct {
	w                  *World
	documents, indexes []*progress
}

// The stages of an index are created and dropped. Those of a document are two values of its tag, and deleted.
const (
	indexStages    = 2
	documentStages = 3
)

func (w *World) newSearchWorkload() {
	s := &searchWorkload{w: w}
	w.newClient("definer", &stager{s: s, all: &s.indexes, prefix: "index", stages: indexStages, command: indexCommand})
	for i := range 3 {
		name := strconv.Itoa(i)
		w.newClient("author"+name, &stager{s: s, all: &s.documents, prefix: "doc:", stages: documentStages, command: documentCommand})
		w.newClient("searcher"+name, &searcher{s: s})
	}
}

func indexCommand(name string, stage int) []string {
	if stage == indexStages {
		return []string{"FT.DROPINDEX", name}
	}
	return []string{"FT.CREATE", name, "PREFIX", "1", "doc:", "SCHEMA", "stage", "TAG"}
}

func documentCommand(key string, stage int) []string {
	if stage == documentStages {
		return []string{"DEL", key}
	}
	return []string{"HSET", key, "stage", strconv.Itoa(stage)}
}

// stager is the script of a client that moves documents or indexes to their next stages.
type stager struct {
	s       *searchWorkload
	all     *[]*progress
	prefix  string
	stages  int
	command func(name string, stage int) []string

	open    []*progress // that have a next stage; none has a command with an unclear outcome, which might take effect later
	present *progress
}

func (g *stager) next() []string {
	if len(g.open) < 2 || g.s.w.OneIn(3) {
		g.present = &progress{name: g.prefix + strconv.Itoa(len(*g.all))}
		*g.all = append(*g.all, g.present)
	} else {
		i := g.s.w.Rand.IntN(len(g.open))
		g.present = g.open[i]
		g.open = slices.Delete(g.open, i, i+1)
	}
	g.present.begun++
	return g.command(g.present.name, g.present.begun)
}

func (g *stager) replied(args []string, r nodetest.Reply) {
	switch fault := r.Err(); {
	case fault == "":
		if g.present.acked = g.present.begun; g.present.acked < g.stages {
			g.open = append(g.open, g.present)
		}
	case strings.HasSuffix(fault, "nothing has changed"), strings.Contains(fault, "need level 4"):
		g.refused()
	default:
		g.s.w.Failf("the reply to %q is %s", args, fault)
	}
}

func (g *stager) unclear([]string, time.Duration, bool) {}

func (g *stager) refused() { g.present.begun-- }

// searcher is the script of a client that searches for the documents of a stage.
type searcher struct {
	s     *searchWorkload
	index *progress
	stage int
	acked map[*progress]int // when the command was sent
}

func (c *searcher) next() []string {
	w, indexes := c.s.w, c.s.indexes
	c.index, c.stage, c.acked = &progress{name: "none"}, 1+w.Rand.IntN(documentStages-1), map[*progress]int{}
	if len(indexes) > 0 {
		c.index = indexes[max(0, len(indexes)-1-w.Rand.IntN(4))]
	}
	for _, p := range slices.Concat(indexes, c.s.documents) {
		c.acked[p] = p.acked
	}
	return []string{"FT.SEARCH", c.index.name, fmt.Sprintf("@stage:{%d}", c.stage), "NOCONTENT", "LIMIT", "0", "10000"}
}

// judge returns an error text if the search must not have found something in a stage, or must have found it.
func (c *searcher) judge(p *progress, stage int, found bool) string {
	if from, to := c.acked[p], p.begun; found && (stage < from || stage > to) || !found && from == stage && to == stage {
		return fmt.Sprintf("%s had the stages %d to %d, and was found in stage %d: %t", p.name, from, to, stage, found)
	}
	return ""
}

func (c *searcher) replied(args []string, r nodetest.Reply) {
	w, fault := c.s.w, r.Err()
	if fault != "" && !strings.EqualFold(fault, "Unknown index name") {
		w.Failf("the reply to %q is %s", args, fault)
		return
	}
	wrong := c.judge(c.index, 1, fault == "")
	if fault == "" {
		w.sometimes("search answered")
		found := map[string]bool{}
		for _, key := range r.List[1:] {
			found[string(key.Text)] = true
		}
		if len(found) != len(r.List)-1 || int(r.List[0].Int) != len(found) {
			wrong += "the total differs from the number of different keys"
		}
		for _, p := range c.s.documents {
			wrong += c.judge(p, c.stage, found[p.name])
		}
	}
	if wrong != "" {
		w.Failf("the reply to %q is wrong: %s", args, wrong)
	}
}

func (*searcher) unclear([]string, time.Duration, bool) {}
func (*searcher) refused()                              {}

func TestSimulatedSearchesSeeAcknowledgedWrites(t *testing.T) {
	simtest.Slow(t)
	nodetest.Run(t, nodetest.Options{Bare: true, Usual: 100, Part: 16}, func(t *testing.T, bare *nodetest.World) {
		one := func(of ...int) int { return of[bare.Rand.IntN(len(of))] }
		p := Plan{Servers: one(3, 3, 4), Shards: one(2, 5), Factor: one(2, 3, 3), Keys: 1, Replicated: bare.Seed()%2 == 0, Volatile: bare.Seed()%5 == 3,
			Think: 200 * time.Millisecond, SyncMax: time.Duration(one(1, 20)) * time.Millisecond, Segment: 64 << 10, Snapshot: int64(one(1, 1<<10)) << 10,
			Patience: 1500 * time.Millisecond, Duration: 4 * time.Second, Faults: one(3, 8)}
		if p.Replicated {
			p.Shards = 1
		}
		if p.Volatile {
			p.Factor = 3
		}
		w := newWorld(bare, p)
		w.newSearchWorkload()
		w.run()
		t.Logf("%+v: %d searches were answered", p, w.labels["search answered"])
	})
}
