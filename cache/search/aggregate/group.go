package aggregate

import (
	"bytes"
	"encoding/binary"
)

// Group merges all rows with equal values in the By columns into one row. That row holds those values, plus the
// reducers' results in other columns. Groups are ordered by their first rows.
//
// A row with a List in a By column joins one group per element, or the Null group if the list is empty.
type Group struct {
	By       []int
	Reducers []Reducer

	byIdentity map[string]*group
	groups     []*group // groups that have not been passed on to the next step yet

	// The remaining fields describe the row being processed.
	identity []byte
	elements []Value // the current element of each List, indexed like By
	joined   uint32  // number of groups that the row has joined so far
}

type group struct {
	row          Row
	accumulators []accumulator // one for each reducer whose result is not in the row yet
	place        uint32        // position among the groups that share the same first row
}

// The memory overhead of a group in addition to its row, and of an accumulator or each value that it stores.
const (
	groupBytes       = 64
	accumulatorBytes = 64
)

func (g *Group) take(m *meter, r *Row) bool {
	if g.elements == nil {
		g.elements = make([]Value, len(g.By))
	}
	g.identity, g.joined = g.identity[:0], 0
	g.spread(m, r, 0)
	return false
}

// spread adds r to one group for each combination of its values in the columns By[i:].
func (g *Group) spread(m *meter, r *Row, i int) {
	for ; i < len(g.By) && m.err == nil && r.Values[g.By[i]].Kind != List; i++ {
		g.identify(m, &r.Values[g.By[i]])
	}
	if i == len(g.By) {
		g.join(m, r)
		return
	}
	rest, known := r.Values[g.By[i]].Text, len(g.identity)
	for more := true; more && m.err == nil; more = len(rest) > 0 {
		element := &g.elements[i]
		*element, g.identity = Value{}, g.identity[:known]
		if len(rest) > 0 {
			element.Kind = Text
			element.Text, rest = cutText(rest)
		}
		m.spend(known)
		g.identify(m, element)
		g.spread(m, r, i+1)
	}
}

func (g *Group) identify(m *meter, v *Value) {
	m.spend(2*valueWork + len(v.Text))
	g.identity = v.appendIdentity(g.identity)
}

// join adds r to the group identified by g.identity.
func (g *Group) join(m *meter, r *Row) {
	found := g.byIdentity[string(g.identity)]
	if found == nil {
		found = g.open(m, r)
	}
	if bytes.Compare(r.Order, found.row.Order) < 0 {
		found.row.Order, found.place = r.Order, g.joined
	}
	g.joined++
	for i := 0; i < len(g.Reducers) && m.err == nil; i++ {
		reducer := &g.Reducers[i]
		m.spend(valueWork + len(r.Values[reducer.Of].Text))
		found.accumulators[i].add(m, reducer, r)
	}
}

// open creates the group identified by g.identity, with r as its first row.
func (g *Group) open(m *meter, r *Row) *group {
	added := &group{Row{r.Order, make([]Value, len(r.Values))}, make([]accumulator, len(g.Reducers)), g.joined}
	for i, column := range g.By {
		v := r.Values[column]
		if v.Kind == List {
			v = g.elements[i]
			v.Text = bytes.Clone(v.Text) // don't keep the whole list alive
		}
		added.row.Values[column] = v.canonical()
	}
	for i := range g.Reducers {
		added.accumulators[i] = g.Reducers[i].Function.newAccumulator()
	}
	if g.byIdentity == nil {
		g.byIdentity = map[string]*group{}
	}
	g.byIdentity[string(g.identity)], g.groups = added, append(g.groups, added)
	m.spend(heapWork)
	m.hold(groupBytes+len(g.identity)+len(g.Reducers)*accumulatorBytes+len(r.Values)*valueBytes, len(g.groups))
	return added
}

func (g *Group) release(m *meter) (r *Row, more bool) {
	g.byIdentity = nil
	if len(g.groups) == 0 {
		return nil, false
	}
	next := g.groups[0]
	if len(next.accumulators) == 0 {
		g.groups[0], g.groups = nil, g.groups[1:]
		m.bytes -= groupBytes + len(g.Reducers)*accumulatorBytes + len(next.row.Values)*valueBytes
		if next.place > 0 {
			next.row.Order = binary.BigEndian.AppendUint32(bytes.Clone(next.row.Order), next.place)
		}
		return &next.row, true
	}
	reducer := &g.Reducers[len(g.Reducers)-len(next.accumulators)]
	m.spend(valueWork)
	v, done := next.accumulators[0].result(m, reducer)
	if done {
		next.row.Values[reducer.Column], next.accumulators = v.orNull(), next.accumulators[1:]
	}
	return nil, true
}
