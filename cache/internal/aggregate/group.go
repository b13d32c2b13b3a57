package aggregate

import "bytes"

// Group makes one row of all rows that have equal values in the columns By. It has these values, and in other columns
// the results of the reducers. A group takes the place of its first row in the order.
type Group struct {
	By       []int
	Reducers []Reducer

	byIdentity map[string]*group
	groups     []*group // that have not been released
	identity   []byte   // scratch
}

type group struct {
	row          Row
	accumulators []accumulator // of the last reducers, whose results are not in the row yet
}

// The memory of a group beside its row, and of an accumulator or one of the values that it keeps.
const (
	groupBytes       = 64
	accumulatorBytes = 64
)

func (g *Group) take(m *meter, r *Row) bool {
	g.identity = g.identity[:0]
	for i := 0; i < len(g.By) && m.err == nil; i++ {
		v := &r.Values[g.By[i]]
		m.spend(2*valueWork + len(v.Text))
		g.identity = v.appendIdentity(g.identity)
	}
	found := g.byIdentity[string(g.identity)]
	if found == nil {
		found = g.open(m, r)
	}
	if bytes.Compare(r.Order, found.row.Order) < 0 {
		found.row.Order = r.Order
	}
	for i := 0; i < len(g.Reducers) && m.err == nil; i++ {
		reducer := &g.Reducers[i]
		m.spend(valueWork + len(r.Values[reducer.Of].Text))
		found.accumulators[i].add(m, reducer, r)
	}
	return false
}

// open adds the group of a row, whose identity is in g.
func (g *Group) open(m *meter, r *Row) *group {
	added := &group{Row{r.Order, make([]Value, len(r.Values))}, make([]accumulator, len(g.Reducers))}
	for _, column := range g.By {
		added.row.Values[column] = r.Values[column].canonical()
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
		return &next.row, true
	}
	reducer := &g.Reducers[len(g.Reducers)-len(next.accumulators)]
	m.spend(valueWork)
	v, done := next.accumulators[0].result(m, reducer)
	if done {
		next.row.Values[reducer.Column], next.accumulators = v.shown(), next.accumulators[1:]
	}
	return nil, true
}
