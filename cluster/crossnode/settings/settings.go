package settings

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"duva/cluster/topology"
	"duva/config"
)

// Values maps setting names to values.
type Values map[string]string

// Fence is the setting that can block all writes. It is shared between nodes but, unlike the other shared settings, is
// not included in backups.
const Fence = "min-replicas-to-write"

// Of returns a node's values for the shared settings. A Fence that doesn't block writes has no effect, so it is
// reported as 0.
func Of(cfg *config.Config) Values {
	values := Values(cfg.Shared())
	values[Fence] = "0"
	if cfg.RefusesWrites() {
		values[Fence] = strconv.Itoa(cfg.MinReplicas)
	}
	return values
}

// events is the only setting that is shared in a cluster that was created sharded.
const events = "notify-keyspace-events"

// Sharded returns the subset of v that can be shared in a cluster that was created sharded.
func (v Values) Sharded() Values {
	if value, ok := v[events]; ok {
		return Values{events: value}
	}
	return nil
}

// Cluster is the port through which CONFIG SET reaches the other nodes.
type Cluster interface {
	// Share applies values to the whole cluster, and calls done once, on any goroutine. If stored is true, they are in
	// effect on all responsive nodes. Otherwise they are in effect on this node, which stores them as soon as it can.
	Share(values Values, done func(stored bool))

	// PolicyChanged reports that this node has a new eviction policy, which the other nodes should learn at once.
	PolicyChanged()
}

const nodePrefix = "node "

// maxRecords is the number of records above which the records of former members are deleted. They aren't deleted
// immediately, because an in-memory node is not a member while it restarts.
const maxRecords = 64

// Node is one node's view of the shared settings.
type Node struct {
	start    Values
	stored   Values // the meta group's records, apart from policies
	unstored Values // set on this node, but not stored yet

	policies map[string]config.Policy // the recorded policies, by node ID
}

// NewNode returns the view of a node with the given startup values.
func NewNode(start Values) *Node { return &Node{start: start, unstored: Values{}} }

// Set applies values locally, until the cluster next stores values for the same settings.
func (n *Node) Set(values Values) { maps.Copy(n.unstored, values) }

// Unused reports whether the cluster has no records, and this node has no values waiting to be stored.
func (n *Node) Unused() bool { return len(n.stored) == 0 && len(n.unstored) == 0 }

// Learn updates the view with the latest version of the cluster's records. It reports whether InForce may have changed.
func (n *Node) Learn(texts []topology.Text) (changed bool) {
	next := Values{}
	n.policies = map[string]config.Policy{}
	for _, t := range texts {
		if id, ok := strings.CutPrefix(t.Name, policyPrefix); ok {
			n.policies[id] = config.Policy(t.Body)
			continue
		}
		next[t.Name] = t.Body
		if t.Body != n.stored[t.Name] {
			delete(n.unstored, t.Name)
		}
	}
	changed = !maps.Equal(n.stored, next)
	n.stored = next
	return changed
}

// InForce returns the effective values of all shared settings. self is a name for this node that survives restarts.
func (n *Node) InForce(self string) Values {
	all := maps.Clone(n.start)
	for _, name := range all.names() {
		count, value := n.lookup(name)
		if count > 0 {
			all[name] = value
		}
	}
	maps.Copy(all, n.newerValues(self))
	return all
}

// Changes returns the record changes that store the given values, along with anything else about this node that isn't
// stored yet. They may also delete the records of former members; see maxRecords.
func (n *Node) Changes(self string, members []string, values Values) (changes []topology.TextChange) {
	news := n.newerValues(self)
	maps.Copy(news, values)
	for _, name := range news.names() {
		count, _ := n.lookup(name)
		changes = append(changes, textsFor(name, count+1, news[name])...)
	}
	started := topology.Text{Name: nodePrefix + self, Body: n.start.lines()}
	if n.stored[started.Name] != started.Body {
		changes = append(changes, topology.TextChange{Text: started})
	}
	for _, name := range n.stored.names() {
		node, isNode := strings.CutPrefix(name, nodePrefix)
		if len(n.stored) > maxRecords && isNode && node != self && !slices.Contains(members, node) {
			changes = append(changes, topology.TextChange{Name: name, Delete: true})
		}
	}
	return changes
}

// newerValues returns this node's values that are newer than the stored ones: those passed to Set, and startup values
// that have been edited since the last run.
func (n *Node) newerValues(self string) Values {
	news := Values{}
	for line := range strings.SplitSeq(n.stored[nodePrefix+self], "\n") {
		name, before, _ := strings.Cut(line, "=")
		now, known := n.start[name]
		if known && now != before && n.stored[name] != "" {
			news[name] = now
		}
	}
	maps.Copy(news, n.unstored)
	return news
}

// Pairs returns alternating names and values, as in the arguments of CONFIG SET.
func (v Values) Pairs() (pairs []string) {
	for _, name := range v.names() {
		pairs = append(pairs, name, v[name])
	}
	return pairs
}

func (v Values) names() []string { return slices.Sorted(maps.Keys(v)) }

func (v Values) lines() string {
	var text strings.Builder
	for pair := range slices.Chunk(v.Pairs(), 2) {
		text.WriteString(pair[0] + "=" + pair[1] + "\n")
	}
	return text.String()
}
