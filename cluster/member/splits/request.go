package splits

import (
	"cmp"
	"strconv"
	"strings"

	"duva/cache"
	"duva/cluster/member/moves"
	"duva/cluster/session/splitcheck"
	"duva/cluster/topology"
)

// Request is a parsed CLUSTER SPLIT [shard | SLOT slot] [FORCE] command.
type Request struct {
	Shard       int
	NeedsSurvey bool // the split may begin only if Check finds no objection

	forced bool
}

// ParseRequest parses the arguments after SPLIT. refusal is an error message without its error code.
func ParseRequest(t *topology.Topology, args []string) (r Request, refusal string) {
	force := len(args) > 0 && strings.EqualFold(args[len(args)-1], "force")
	if force {
		args = args[:len(args)-1]
	}
	shard, refusal := namedShard(t, args)
	refusal = cmp.Or(refusal, t.CheckSplit(shard))
	if refusal != "" {
		return Request{}, refusal
	}
	return Request{Shard: shard, NeedsSurvey: !force && !t.Shards[shard].Splitting, forced: force}, ""
}

// namedShard returns the shard specified by the arguments of CLUSTER SPLIT.
func namedShard(t *topology.Topology, args []string) (shard int, refusal string) {
	switch {
	case len(args) == 0 && len(t.Shards) == 1:
		return 0, ""
	case len(args) == 0:
		return 0, "the cluster is sharded already: name a shard, or one of its slots with SLOT"
	case len(args) == 2 && strings.EqualFold(args[0], "slot"):
		slot, ok := cache.ParseSlot([]byte(args[1]))
		if !ok {
			return 0, strings.TrimPrefix(cache.ErrSlot, "ERR ")
		}
		return t.Layout().Shard(slot), ""
	}
	shard, err := strconv.Atoi(args[0])
	if err != nil || len(args) > 1 {
		return 0, "syntax error: use CLUSTER SPLIT [shard | SLOT slot] [FORCE]"
	}
	return shard, ""
}

const adviceSpread = ". Keys that are used together need no change if the setting spread-keys names only other keys, " +
	"such as those of a cache: see grow.md"

// Explain extends an error from Check with advice, and with an example of two keys that clients have used together.
func (r Request) Explain(objection string, s *moves.Survey, t *topology.Topology) string {
	if len(s.Hazards[r.Shard]) == 0 {
		return objection
	}
	if len(t.Shards) == 1 { // spread-keys can be changed only before the first split
		objection += adviceSpread
	}
	return splitcheck.WithExample(objection, s.Examples[r.Shard])
}

// Check returns an error message, including its code, if the split could break any member's clients, or "" otherwise.
// FORCE overrides every objection.
func (r Request) Check(s *moves.Survey, members []topology.Member) string {
	if r.forced {
		return ""
	}
	if used := s.Hazards[r.Shard]; len(used) > 0 {
		return "ERR the split would break what clients have used within the last day: " + strings.Join(used, "; ") +
			". Change these clients, or add FORCE"
	}
	if silent := s.Missing(members); silent != "" {
		return "TRYAGAIN " + silent + " does not answer, and the split might break its clients: start it, or add FORCE"
	}
	return ""
}
