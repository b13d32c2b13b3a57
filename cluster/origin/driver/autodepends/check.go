package autodepends

import (
	"slices"
	"strings"

	"duva/cluster/internal/sliceutil"
	"duva/config"
)

// Explicit is a dependency that the user configured. Its Table is spelled as in Scan.Table.
type Explicit struct {
	config.Dependency
	Lookup Query // translation of Dependency.Query; its Node is nil if there is no query
}

// Check returns a warning for each table whose explicit dependencies don't lead to the keys that its rows affect. It
// only considers equalities, and only tables whose rows map to specific keys, so having no warnings proves nothing.
func (q Query) Check(numWildcards int, explicit []Explicit) (warnings []string) {
	routes := q.routes(numWildcards)
	joins := joinedColumns(routes)
	for _, r := range routes {
		own := slices.DeleteFunc(slices.Clone(explicit), func(x Explicit) bool { return x.Table != r.Table })
		fits := func(x Explicit) bool { return x.Columns == nil || x.startsRoute(r) && x.followsJoins(joins) }
		if len(own) == 0 || !isExact(routes, r.Table) || slices.ContainsFunc(own, fits) {
			continue
		}
		warning := "depends for " + r.Table + " does not match the query, which needs " + formatOption(r.dependency())
		warnings = sliceutil.AppendNew(warnings, warning)
	}
	return warnings
}

// startsRoute reports whether the dependency watches columns that r can start from.
func (x Explicit) startsRoute(r *route) bool {
	names := func(class []Term, column string) bool {
		return slices.ContainsFunc(class, func(t Term) bool {
			return t.Scan == r.Scan && strings.EqualFold(t.Name, column)
		})
	}
	if x.Query != "" {
		return slices.ContainsFunc(r.columns, func(c Column) bool {
			class := r.equal[r.equal.index(Term{Scan: r.Scan, Column: c})]
			return slices.ContainsFunc(x.Columns, func(column string) bool { return names(class, column) })
		})
	}
	for i, column := range x.Columns {
		if !slices.ContainsFunc(r.equal, func(class []Term) bool {
			return names(class, column) && slices.ContainsFunc(class, func(t Term) bool { return t.Param == i+1 })
		}) {
			return false
		}
	}
	return true
}

// followsJoins reports whether the dependency's lookup query agrees with the origin's query. The lookup must join only
// columns that the origin's query joins, and must select the columns that equal the key's wildcards.
func (x Explicit) followsJoins(joins classes) bool {
	if x.Lookup.Node == nil {
		return true
	}
	meaning := func(t Term) Term {
		if t.Param > 0 && t.Param <= len(x.Columns) {
			return tableColumn(x.Table, x.Columns[t.Param-1])
		}
		return t.ofAnyScan()
	}
	known := func(t Term) bool { return t.Param > 0 || t.Scan != nil && t.Scan.Table != "" }
	for i, output := range x.Lookup.Outputs {
		if known(output) && !joins.equal(meaning(output), Term{Param: i + 1}) {
			return false
		}
	}
	return !slices.ContainsFunc(x.Lookup.addGuarantees(nil), func(e equality) bool {
		return known(e.a) && known(e.b) && !joins.equal(meaning(e.a), meaning(e.b))
	})
}

// joinedColumns groups the parameters and table columns that are equated anywhere in a query.
func joinedColumns(routes []*route) classes {
	var all []equality
	for _, r := range routes {
		for _, class := range r.equal {
			for _, t := range class[1:] {
				all = append(all, equality{a: class[0].ofAnyScan(), b: t.ofAnyScan()})
			}
		}
	}
	return classesOf(all)
}

// ofAnyScan normalizes t, so that it compares equal across all scans of its table, in any query.
func (t Term) ofAnyScan() Term {
	if t.Scan == nil {
		return Term{Param: t.Param}
	}
	return tableColumn(t.Scan.Table, t.Name)
}

func tableColumn(table, column string) Term {
	return Term{Name: table + "." + strings.ToLower(column)}
}
