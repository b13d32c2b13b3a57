package settings

import (
	"maps"
	"slices"
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cluster/topology"
)

func TestAnUnstoredValueLastsUntilItsSettingIsStored(t *testing.T) {
	n := NewNode(Values{"policy": "start", "events": "KEA"})
	n.Learn([]topology.Text{{Name: "policy", Body: "1 lru"}})
	n.Set(Values{"policy": "lfu"})
	n.Learn([]topology.Text{{Name: "policy", Body: "1 lru"}, {Name: "events", Body: "1 "}, {Name: "new", Body: "1 x"}})
	assert.Equal(t, Values{"policy": "lfu", "events": ""}, n.InForce("a"))
	n.Learn([]topology.Text{{Name: "policy", Body: "2 lru"}})
	assert.Equal(t, "lru", n.InForce("a")["policy"])
}

func TestTheTextsOfFormerMembersAreLimited(t *testing.T) {
	n := NewNode(Values{"policy": "lru"})
	var texts []topology.Text
	for i := range maxRecords + 1 {
		texts = append(texts, topology.Text{Name: nodePrefix + strconv.Itoa(i), Body: "policy=lru\n"})
	}
	n.Learn(texts[:maxRecords])
	assert.Empty(t, n.Changes("0", []string{"1"}, nil))
	n.Learn(texts)
	assert.Len(t, n.Changes("0", []string{"1"}, nil), len(texts)-2)
}

// metaGroup has the stored texts by their names.
type metaGroup map[string]topology.Text

func (g metaGroup) teach(n *Node) { n.Learn(slices.Collect(maps.Values(g))) }

func (g metaGroup) store(n *Node, self string, values Values) {
	g.teach(n)
	for _, change := range n.Changes(self, nil, values) {
		g[change.Name] = change.Text
	}
	g.teach(n)
}

func TestAValueThatIsStoredAgainReplacesAnUnstoredOne(t *testing.T) {
	g, a, b := metaGroup{}, NewNode(Values{"policy": "start"}), NewNode(Values{"policy": "start"})
	g.store(a, "a", Values{"policy": "lru"})
	g.teach(b)
	b.Set(Values{"policy": "lfu"})
	g.store(a, "a", Values{"policy": "lru"})
	g.teach(b)
	assert.Equal(t, Values{"policy": "lru"}, b.InForce("b"))
}

func TestAnEditOfTheFileCountsOnce(t *testing.T) {
	g, n := metaGroup{}, NewNode(Values{"policy": "edited"})
	g.store(NewNode(Values{"policy": "start"}), "a", Values{"policy": "lru"})
	g.store(n, "a", nil)
	assert.Equal(t, Values{"policy": "edited"}, n.InForce("a"))
	g.store(n, "a", Values{"policy": "lfu"})
	assert.Equal(t, Values{"policy": "lfu"}, n.InForce("a"))
}

func TestAnOlderVersionLeavesAnUnknownSettingAlone(t *testing.T) {
	g, newer := metaGroup{}, NewNode(Values{"policy": "lru", "new": "start"})
	g.store(newer, "a", Values{"new": "set"})
	g.store(NewNode(Values{"policy": "lru"}), "a", nil)
	g.teach(newer)
	assert.Equal(t, Values{"policy": "lru", "new": "set"}, newer.InForce("a"))
}

func TestAnOlderNodeGetsThePolicyThatItKnows(t *testing.T) {
	const name = "maxmemory-policy"
	g, n := metaGroup{}, NewNode(Values{name: "noeviction"})
	g.store(n, "a", Values{name: "volatile-lhd"})
	assert.Equal(t, Values{name: "volatile-lhd"}, n.InForce("a"))
	assert.Equal(t, "1 volatile-lru", g[name].Body)

	g[name] = topology.Text{Name: name, Body: "2 volatile-lru"} // an older node has set it
	g.teach(n)
	assert.Equal(t, Values{name: "volatile-lru"}, n.InForce("a"))
}
