package autodepends

import (
	"fmt"
	"slices"
	"strings"

	"duva/config"
)

// route leads from the rows of a scan to the keys that they affect.
type route struct {
	*Scan
	equal classes // true for every row that affects the result
	link
}

// link is the first step of a route.
type link struct {
	columns  []Column // the scan's columns; nil if there is no route, so every row affects all keys
	parent   *route   // nil if there is no route, or if the columns equal the parameters
	partners []Column // for each of the columns, the parent's column that it is joined to
	weight   int      // higher if a row probably joins fewer parent rows
}

// Dependencies returns the query's dependencies, given the number of wildcards in the key pattern. The argument tables
// lists the tables that the query reads according to an independent source. A table listed more often than it is
// scanned affects all keys.
func (q Query) Dependencies(numWildcards int, tables []string) (all []config.Dependency) {
	routes := q.routes(numWildcards)
	scans := map[string]int{}
	for _, r := range routes {
		scans[r.Table]++
	}
	for _, table := range tables {
		if scans[table]--; scans[table] < 0 {
			routes = append(routes, &route{Scan: &Scan{Table: table}})
		}
	}
	for _, r := range routes {
		d := config.Dependency{Table: r.Table}
		if isExact(routes, r.Table) {
			d = r.dependency()
		}
		if !slices.ContainsFunc(all, func(earlier config.Dependency) bool { return same(earlier, d) }) {
			all = append(all, d)
		}
	}
	return all
}

// isExact reports whether every scan of table leads to specific keys.
func isExact(routes []*route, table string) bool {
	return !slices.ContainsFunc(routes, func(r *route) bool { return r.Table == table && r.columns == nil })
}

// routes returns a route for each scan. It starts with the roots, which are the scans whose columns equal the
// parameters, and then greedily adds the link with the highest weight.
func (n *Node) routes(numWildcards int) []*route {
	all := n.appendScans(nil, nil)
	offers := map[*route]link{} // best link so far for each scan without a route
	offer := func(parent *route) {
		for _, r := range all {
			if l := r.linkTo(parent); l.weight > offers[r].weight {
				offers[r] = l
			}
		}
	}
	for _, r := range all {
		if r.columns = r.paramColumns(numWildcards); r.columns != nil {
			offer(r)
		}
	}
	for {
		var next *route
		for _, r := range all {
			if r.columns == nil && offers[r].weight > offers[next].weight {
				next = r
			}
		}
		if next == nil {
			return all
		}
		next.link = offers[next]
		offer(next)
	}
}

// appendScans appends an unlinked route for each table scan. The argument around holds the equalities from outside the
// node.
func (n *Node) appendScans(all []*route, around []equality) []*route {
	known := slices.Clone(around)
	if n.Sealed {
		known = slices.DeleteFunc(known, func(e equality) bool {
			return n.contains(func(s *Scan) bool { return s == e.a.Scan || s == e.b.Scan })
		})
	}
	known = n.addGuarantees(known)
	if n.Scan != nil && n.Scan.Table != "" {
		all = append(all, &route{Scan: n.Scan, equal: classesOf(known)})
	}
	for _, child := range n.children() {
		all = child.appendScans(all, known)
	}
	return all
}

// logs reports whether t is a logged column of r's scan.
func (r *route) logs(t Term) bool { return t.Scan == r.Scan && t.Logged }

// paramColumns returns the scan's column that equals each parameter, or nil if some parameter has none.
func (r *route) paramColumns(numWildcards int) (columns []Column) {
	for param := 1; param <= numWildcards; param++ {
		for _, class := range r.equal {
			own := slices.IndexFunc(class, r.logs)
			if own >= 0 && slices.ContainsFunc(class, func(t Term) bool { return t.Param == param }) {
				columns = append(columns, class[own].Column)
				break
			}
		}
		if len(columns) < param {
			return nil
		}
	}
	return columns
}

// linkTo returns the link from r to parent, which must have a route. The weight is 0 if they have no join that a lookup
// can use.
func (r *route) linkTo(parent *route) link {
	// A match on only one of several parameters, such as a tenant ID, is much less selective than a join.
	const paramWeight, joinWeight = 1, 100
	l := link{parent: parent}
	if slices.ContainsFunc(parent.columns, func(c Column) bool { return !c.Searchable }) {
		return l
	}
	for _, class := range r.equal {
		own := slices.IndexFunc(class, r.logs)
		partner := slices.IndexFunc(class, func(t Term) bool { return t.Scan == parent.Scan && t.Searchable })
		if own < 0 || partner < 0 {
			continue
		}
		l.columns, l.partners = append(l.columns, class[own].Column), append(l.partners, class[partner].Column)
		if slices.ContainsFunc(class, func(t Term) bool { return t.Param > 0 }) {
			l.weight += paramWeight
		} else {
			l.weight += joinWeight
		}
	}
	return l
}

func (r *route) dependency() config.Dependency {
	d := config.Dependency{Table: r.Table}
	for _, c := range r.columns {
		d.Columns = append(d.Columns, c.Name)
	}
	switch {
	case r.parent != nil:
		d.Query = r.lookup()
	case slices.ContainsFunc(r.columns, func(c Column) bool { return c.Cast != "" }):
		d.Query = "SELECT " + list(r.columns, ", ", func(i int, c Column) string { return parameter(i) + c.Cast })
	}
	return d
}

// lookup returns the query that follows a route from the parent to the root.
func (r *route) lookup() string {
	at, from, qualifier := r.parent, r.parent.Table, ""
	if at.parent != nil {
		from, qualifier = from+" t1", "t1."
	}
	where := list(r.partners, " AND ", func(i int, c Column) string {
		comparison := qualifier + c.SQL + " = " + parameter(i)
		if size := r.columns[i].Size; size != c.Size { // without a cast, the parameter takes c's type and may overflow
			comparison += size
		}
		return comparison
	})
	for n := 2; at.parent != nil; n++ {
		alias := fmt.Sprint("t", n)
		on := list(at.partners, " AND ", func(i int, c Column) string {
			return alias + "." + c.SQL + " = " + qualifier + at.columns[i].SQL
		})
		from += " JOIN " + at.parent.Table + " " + alias + " ON " + on
		at, qualifier = at.parent, alias+"."
	}
	outputs := list(at.columns, ", ", func(_ int, c Column) string { return qualifier + c.SQL })
	return "SELECT " + outputs + " FROM " + from + " WHERE " + where
}

func list(columns []Column, separator string, text func(int, Column) string) string {
	texts := make([]string, len(columns))
	for i, c := range columns {
		texts[i] = text(i, c)
	}
	return strings.Join(texts, separator)
}

// parameter returns the placeholder for index i, starting with $1.
func parameter(i int) string { return fmt.Sprint("$", i+1) }
