package recovery

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cache"
	"duva/persist"
	"duva/raft"
)

// historyOf reads a replica in a cluster of the nodes a, b and c. The text has its node, its shard, the index before
// its first entry, and then these words:
//
//	5     an entry with this time; !5: a flush; s5: a script
//	@5    a snapshot that was written at this time; ?5: a damaged one
//	k5    the strand ends with the segments that were kept at this time
//	term  the next term begins; commit: the entries so far are committed
func historyOf(text string) (*history, []step) {
	h := &history{Strand: &persist.Strand{LastTerm: 1}, node: raft.NodeID{text[0]}}
	h.config = raft.Origin(1, raft.NodeID{'a'}, raft.NodeID{'b'}, raft.NodeID{'c'}).Config
	_, _ = fmt.Sscan(text[1:], &h.shard, &h.From.Index)
	h.Hard.Last, h.From.Chain = h.From.Index, h.From.Index
	h.From.Term = 1
	var steps []step
	for _, word := range strings.Fields(text)[3:] {
		at, _ := strconv.ParseInt(strings.TrimLeft(word, "!@?ks"), 10, 64)
		switch {
		case word == "term":
			h.LastTerm++
		case word == "commit":
			h.Hard.Commit = h.Hard.Last
		case word == "dropped":
			h.Dropped = true
		case word == "born":
			h.From.Chain = 0
		case word == "sealed":
			h.config.Sealed, h.config.Version = true, raft.Index(h.Hard.Last)
		case word[0] == 'k':
			h.Kept = at
		case word[0] == '@' || word[0] == '?':
			snapshot := persist.Snapshot{Name: word, Index: h.Hard.Last, Damaged: word[0] == '?'}
			h.bases = append(h.bases, base{snapshot, at})
		default:
			h.Hard.Last++
			steps = append(steps, step{h.LastTerm, h.Hard.Last, at, word[0] == '!', word[0] == 's'})
		}
	}
	h.Hard.Term = h.LastTerm
	return h, steps
}

func planOf(replicas string, until cache.Millis) ([]plan, cache.Millis) {
	p := planner{layout: &cache.Layout{Shards: 1}, until: until, histories: map[int][]*history{}}
	steps := map[*history][]step{}
	for text := range strings.SplitSeq(replicas, ", ") {
		h, all := historyOf(text)
		p.histories[h.shard], steps[h] = append(p.histories[h.shard], h), all
	}
	p.read(func(h *history, take func(step)) {
		for _, s := range steps[h] {
			take(s)
		}
	})
	return p.planAll()
}

// bestOf describes the best route to the first shard.
func bestOf(plans []plan, earliest cache.Millis) string {
	if earliest != 0 {
		return fmt.Sprint("earliest ", earliest)
	}
	if len(plans[0].routes) == 0 {
		return "missing"
	}
	r := plans[0].routes[0]
	text := string(r.final().node[:1])
	for _, l := range r.legs {
		text += fmt.Sprintf(" %d-%d", l.after, l.last)
	}
	if r.behind {
		text += " behind"
	}
	return text
}

func TestThePlanTakesTheNewestWritesBeforeUntil(t *testing.T) {
	for _, tt := range []struct {
		name, replicas string
		until          cache.Millis
		want           string
	}{
		{"the longer log", "a 0 0 1 2, b 0 0 1 2 3", never, "b 0-3"},
		{"not a deposed leader", "a 0 0 1 2 3 4, b 0 0 1 term 5", never, "b 0-2"},
		{"the latest snapshot", "a 0 0 1 @1 2 @2 3", never, "a 2-3"},
		{"no damaged snapshot", "a 0 5 ?5 6, b 0 4 @4 5 6", never, "b 4-6"},
		{"entries before damage", "a 0 0 1 2, a 0 3 4", never, "a 0-2 behind"},
		{"a snapshot after damage", "a 0 0 1 2, a 0 3 4 @4 5", never, "a 4-5"},
		{"no deleted replica", "a 0 0 1 2 dropped", never, "missing"},
		{"no empty replica", "a 0 0", never, "missing"},
		{"a new member", "d 0 0 1 2", never, "d 0-2 behind"},
		{"a leaning child", "a 0 0 1 2 sealed, a 1 2 born 3", never, "a 0-2 2-3"},
		{"a missed seal", "a 0 0 1, b 2 2 born @2", never, "a 0-1 behind"},

		{"within a millisecond", "a 0 0 1 5 !5 5 @6", 5, "a 0-2"},
		{"after a flush", "a 0 0 1 !4 5 6", 5, "a 0-3"},
		{"a clock that was ahead", "a 0 0 1 99 2 6", 5, "a 0-3"},
		{"a late snapshot of early writes", "a 0 3 4 @9", 5, "a 4-4"},
		{"kept files", "a 0 3 @3 4 !5 commit, a 0 9 @9", 5, "a 3-4"},
		{"kept files of an idle shard", "a 0 3 @3 4 k5, a 0 9 @9", 5, "a 3-4"},
		{"after the kept files", "a 0 3 @3 4 !5 k5, a 0 9 @9", 7, "earliest 10"},
		{"before the snapshot", "a 0 5 @5 6, b 0 6 @6", 5, "earliest 6"},
		{"before the cluster", "a 0 0 5 6", 2, "earliest 6"},
		{"before a split", "a 0 0 1 6 sealed commit dropped, a 1 2 born @7", 5, "a 0-1"},

		{"a step after the flush", "a 0 0 8000 !9000 1000 1001", 9000, "a 0-1"},
		{"... and a rough time", "a 0 0 6000 !9000 1000 1001", 7000, "a 0-1"},
		{"... and the same time again", "a 0 0 8000 !9000 1000 9000 9001", 9000, "a 0-1"},
		{"... and a snapshot", "a 0 0 8000 !9000 1000 @1000 1001", 9000, "a 0-1"},
		{"... and kept files", "a 0 3 @7000 8000 !9000 k9000, a 0 9 @1000 1001", 9000, "a 3-4"},
		{"... and a node without them", "a 0 0 8000 !9000 commit, b 0 3 @1000 1001", 9000, "a 0-1"},
		{"... and a split", "a 0 0 8000 !9000 1000 sealed commit, a 1 3 born 1001 @1001", 9000, "a 0-1"},
		{"... and no files from before", "a 0 3 @8000 !9000 1000 @1000", 7000, "earliest 8001"},
		{"... in a script", "a 0 0 8000 s9000 1000", 9000, "a 0-1"},
		{"a script with a clock that was ahead", "a 0 0 1 s99 2 6", 5, "a 0-3"},
		{"an earlier flush with such a clock", "a 0 0 8000 !9000 1000 !2000 2001", 2000, "a 0-3"},
		{"the flush of a deposed leader", "a 0 0 1 !9, b 0 0 1 term 2 3 10", 9, "b 0-3"},
		{"a step just before the flush", "a 0 0 8000 9000 1000 !1000", 1000, "a 0-3"},
		{"... in a later shard", "a 0 0 1 9000 1003 !1003", 1000, "a 0-2"},
		{"... after a snapshot", "a 0 3 @9000 !1000", 1000, "a 3-3"},
	} {
		assert.Equal(t, tt.want, bestOf(planOf(tt.replicas, tt.until)), tt.name)
	}
}

func TestEntriesAreCommittedByAnIndexOrByAMajority(t *testing.T) {
	for replicas, want := range map[string]uint64{
		"a 0 0 1 commit 2 3":                 1,
		"a 0 0 1 commit 2 3, a 0 0 1 2 3":    1,
		"a 0 0 1 commit 2 3, d 0 0 1 2 3":    1,
		"a 0 0 1 commit 2 3, b 0 0 1 2":      2,
		"a 0 0 1 commit term 2 3, b 0 0 1 2": 1,
	} {
		plans, _ := planOf(replicas, never)
		assert.Equal(t, want, plans[0].routes[0].committed, replicas)
	}
}

func TestAShardIsStaleIfOnlyANodeThatStoppedEarlyHasIt(t *testing.T) {
	for replicas, want := range map[string]bool{
		"a 1 5 @1, a 2 5 @1 2, b 2 5 @1 2 9000":           true,
		"a 1 5 @1, a 2 5 @1 2, b 2 5 @1 2 9000, b 1 5 @1": false,
		"a 1 5 @1, a 2 5 @1 2, b 2 5 @1 2 3":              false,
		"a 1 5 @1, b 2 5 @1 2 9000":                       false,
	} {
		plans, _ := planOf(replicas, never)
		assert.Equal(t, want, plans[0].stale, replicas)
	}
}
