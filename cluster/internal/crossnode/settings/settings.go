package settings

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"duva/cluster/topology"
	"duva/config"
)

// Values are the values of some settings, by name.
type Values map[string]string

// Fence is the setting that stops all writes. Nodes share it, but unlike the others it is in no backup.
const Fence = "min-replicas-to-write"

// Of returns the values of a node. A Fence that stops no writes counts as 0, because it has no effect.
func Of(cfg *config.Config) Values {
	values := Values(cfg.Shared())
	values[Fence] = "0"
	if cfg.RefusesWrites() {
		values[Fence] = strconv.Itoa(cfg.MinReplicas)
	}
	return values
}

// events is the only setting that a cluster shares if it began sharded.
const events = "notify-keyspace-events"

// Sharded returns those of the values that a cluster which began sharded can share.
func (v Values) Sharded() Values {
	if value, ok := v[events]; ok {
		return Values{events: value}
	}
	return nil
}

// Cluster is the port through which CONFIG SET reaches the other nodes.
type Cluster interface {
	// Share makes values the cluster's, and calls done once, on any goroutine. If stored is true, they are in force on
	// all nodes that answer. Otherwise they are in force on this node, which stores them as soon as it can.
	Share(values Values, done func(stored bool))
}

const nodePrefix = "node "

// mostTexts is the number of texts beyond which those of former members are deleted. They are not deleted at once,
// because a node in memory is no member while it restarts.
const mostTexts = 64

// Node is the view of one node.
type Node struct {
	start    Values
	stored   Values // the texts of the meta group
	unstored Values // set on this node, and not stored yet
}

// NewNode returns the view of a node that has started with these values.
func NewNode(start Values) *Node { return &Node{start: start, unstored: Values{}} }

// Set puts values in force until the cluster stores the next ones for the same settings.
func (n *Node) Set(values Values) { maps.Copy(n.unstored, values) }

// Unused reports whether no value has been set, neither on this node nor in its cluster.
func (n *Node) Unused() bool { return len(n.stored) == 0 && len(n.unstored) == 0 }

// Learn takes the next version of the cluster's texts.
func (n *Node) Learn(texts []topology.Text) {
	next := Values{}
	for _, t := range texts {
		next[t.Name] = t.Body
		if t.Body != n.stored[t.Name] {
			delete(n.unstored, t.Name)
		}
	}
	n.stored = next
}

// InForce returns the values of all shared settings. self is a name of this node that outlasts a restart.
func (n *Node) InForce(self string) Values {
	all := maps.Clone(n.start)
	for _, name := range all.names() {
		count, value := n.lookup(name)
		if count > 0 {
			all[name] = value
		}
	}
	maps.Copy(all, n.news(self))
	return all
}

// Changes returns the changes that store values, together with all that the cluster does not know of this node yet.
func (n *Node) Changes(self string, members []string, values Values) (changes []topology.TextChange) {
	news := n.news(self)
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
		if len(n.stored) > mostTexts && isNode && node != self && !slices.Contains(members, node) {
			changes = append(changes, topology.TextChange{Text: topology.Text{Name: name}, Delete: true})
		}
	}
	return changes
}

// news returns the values of this node that are newer than the stored ones.
func (n *Node) news(self string) Values {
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

// Pairs returns names and values in turn, as CONFIG SET takes them.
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
