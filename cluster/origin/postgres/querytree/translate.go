package querytree

import (
	"slices"
	"strings"

	"duva/cluster/origin/driver/autodepends"
)

// Values of RTEKind, JoinType, SubLinkType, ParamKind and NullTestType in PostgreSQL's source code.
const (
	relationEntry, subqueryEntry, withEntry = 0, 1, 6
	innerJoin, leftJoin, rightJoin          = 0, 1, 3
	existsLink, anyLink, scalarLink         = 0, 2, 4
	externalParameter, linkParameter        = 0, 2
	isNotNull                               = 1
	lastEntry                               = 9 // RTE_GROUP, added in PostgreSQL 18
)

// The supported fields of a QUERY node that hold nodes or lists. If any other field holds one, the translation fails.
var (
	sourceFields     = []string{"cteList", "rtable", "jointree", "setOperations"}
	expressionFields = []string{"targetList", "groupClause", "havingQual", "windowClause", "distinctClause",
		"sortClause", "limitOffset", "limitCount", "rowMarks", "constraintDeps", "rteperminfos", "groupingSets"}
)

// knownNodes lists the node types that read data only through their children, or through the functions and relations in
// Tree.OIDs. The suffix EXPR is left off, because it varies with the server version.
var knownNodes = strings.Fields(`QUERY RTE RANGETBLENTRY RTEPERMISSIONINFO ALIAS RANGETBLREF RANGETBLFUNCTION FROM JOIN
	TARGETENTRY COMMONTABLE CTESEARCHCLAUSE CTECYCLECLAUSE SETOPERATIONSTMT SORTGROUPCLAUSE GROUPINGSET WINDOWCLAUSE
	ROWMARKCLAUSE TABLEFUNC TABLESAMPLECLAUSE VAR CONST PARAM AGGREF GROUPINGFUNC WINDOWFUNC SUBSCRIPTINGREF FUNC
	NAMEDARG OP DISTINCT NULLIF SCALARARRAYOP BOOL SUBLINK FIELDSELECT RELABELTYPE COERCEVIAIO ARRAYCOERCE
	CONVERTROWTYPE COLLATE CASE WHEN CASEWHEN CASETEST ARRAY ROW ROWCOMPARE COALESCE MINMAX SQLVALUEFUNCTION XML
	NULLTEST BOOLEANTEST COERCETODOMAIN COERCETODOMAINVALUE JSON JSONFORMAT JSONRETURNING JSONVALUE JSONCONSTRUCTOR
	JSONISPREDICATE JSONBEHAVIOR JSONTABLEPATH JSONTABLEPATHSCAN JSONTABLESIBLINGJOIN`)

// translation holds the state for translating one tree.
type translation struct {
	*Schema
	*Names
	entries int // range table entries translated so far
	depth   int // recursion depth of scope.column
	failed  bool
	reached map[*value]bool // the translated entries, each keyed by the address of its first field
}

// scope is one level of a query.
type scope struct {
	*translation
	outer   *scope
	query   value
	sources map[int]autodepends.Query // translated range table entries, by their 1-based index
}

// Analyze translates the tree.
func (t Tree) Analyze(schema *Schema, names *Names) autodepends.Analysis {
	top := &scope{translation: &translation{Schema: schema, Names: names, reached: map[*value]bool{}}}
	a := autodepends.Analysis{
		Query:      top.subquery(t.query),
		Unfollowed: append(names.brokenPromises(), names.Unfollowed...),
	}
	if top.failed || top.overlooks(t.query) {
		a.Query, a.TranslateErr = autodepends.Opaque(), errUntranslatable
	}
	if t.query.items == nil {
		a.Unfollowed = []string{"functions"}
	}
	for _, table := range schema.Tables {
		a.Tables = append(a.Tables, table.Name)
	}
	return a
}

// overlooks reports whether v contains an unknown node, or a table reference that the translation didn't reach.
func (t *translation) overlooks(v value) bool {
	switch {
	case v.items == nil || v.word("cterefcount") == "0": // the server doesn't run an unreferenced WITH query
		return false
	case v.text != "" && !slices.Contains(knownNodes, strings.TrimSuffix(v.text, "EXPR")),
		v.number("rtekind") > lastEntry,
		v.number("rtekind") == relationEntry && t.table(v) >= 0 && !t.reached[&v.items[0]]:
		return true
	}
	return slices.ContainsFunc(v.items, t.overlooks)
}

// table returns the index in t.Tables of a range table entry's table, or -1.
func (t *translation) table(entry value) int {
	return slices.IndexFunc(t.Tables, func(table Table) bool { return table.OID == entry.word("relid") })
}

func (t *translation) fail() autodepends.Query {
	t.failed = true
	return autodepends.Opaque()
}

// subquery translates a query whose enclosing scope is s.
func (s *scope) subquery(v value) autodepends.Query {
	if v.text != "QUERY" {
		return s.fail()
	}
	inner := &scope{translation: s.translation, outer: s, query: v, sources: map[int]autodepends.Query{}}
	var q autodepends.Query
	if v.has("setOperations") {
		q = inner.setOperation(v.field("setOperations"))
	} else {
		q.Node = inner.from(v.field("jointree"))
		for _, target := range v.field("targetList").items {
			if !target.has("resjunk") {
				q.Outputs = append(q.Outputs, inner.term(target.field("expr"), autodepends.Query{}))
			}
		}
	}
	unknown := func(clause value) bool {
		return clause.items != nil && !slices.Contains(slices.Concat(sourceFields, expressionFields), clause.name)
	}
	if slices.ContainsFunc(v.items, unknown) {
		return s.fail()
	}
	// An aggregate without GROUP BY returns a row even if its tables are empty, and so do grouping sets. So a result
	// row implies nothing about the tables' rows.
	if v.has("hasAggs", "havingQual") && !v.has("groupClause") || v.has("groupingSets") {
		q = autodepends.Opaque(q.Node)
	}
	q.Sealed = v.has("limitCount", "limitOffset", "hasDistinctOn", "hasWindowFuncs")
	for _, clause := range v.items {
		if !slices.Contains(sourceFields, clause.name) {
			inner.addSubqueries(q.Node, clause)
		}
	}
	for _, entry := range v.field("rtable").items {
		inner.addSubqueries(q.Node, entry.field("groupexprs"))
	}
	return q
}

func (s *scope) setOperation(v value) autodepends.Query {
	if v.text == "SETOPERATIONSTMT" {
		return autodepends.Union(s.setOperation(v.field("larg")), s.setOperation(v.field("rarg")))
	}
	return s.source(v.number("rtindex"))
}

// from translates part of a FROM clause. It goes from left to right, because LATERAL refers to earlier parts.
func (s *scope) from(v value) *autodepends.Node {
	n := new(autodepends.Node)
	switch v.text {
	case "RANGETBLREF":
		return s.source(v.number("rtindex")).Node
	case "FROMEXPR":
		for _, item := range v.field("fromlist").items {
			n.Required = append(n.Required, s.from(item))
		}
		s.addCondition(n, v.field("quals"))
		return n
	case "JOINEXPR":
		left, right := s.from(v.field("larg")), s.from(v.field("rarg"))
		s.addCondition(n, v.field("quals"))
		switch v.number("jointype") {
		case innerJoin:
			return autodepends.Join(left, right, n)
		case leftJoin:
			return autodepends.LeftJoin(left, right, n)
		case rightJoin:
			return autodepends.LeftJoin(right, left, n)
		}
		return autodepends.Opaque(left, right, n).Node
	}
	return s.fail().Node
}

// source translates an entry of the range table.
func (s *scope) source(number int) autodepends.Query {
	entry := s.query.field("rtable").at(number - 1)
	if s.entries++; s.entries > autodepends.MaxScans || entry.number("rtekind") < 0 {
		return s.fail()
	}
	s.reached[&entry.items[0]] = true
	q := autodepends.Opaque()
	switch entry.number("rtekind") {
	case relationEntry:
		if i := s.table(entry); i >= 0 {
			q = autodepends.OfTable(s.Tables[i].Name, s.Tables[i].Columns)
		}
		q.Sealed = entry.has("tablesample")
	case subqueryEntry:
		q = s.subquery(entry.field("subquery"))
	case withEntry:
		if !entry.has("self_reference") {
			q = s.up(entry.number("ctelevelsup")).with(entry.word("ctename"))
		}
	}
	// other fields, such as policies and function arguments, may hold subqueries too
	for _, field := range entry.items {
		if field.name != "subquery" {
			s.addSubqueries(q.Node, field)
		}
	}
	s.sources[number] = q
	return q
}

// with translates one use of a WITH query.
func (s *scope) with(name string) autodepends.Query {
	all := s.query.field("cteList")
	definition := all.at(slices.IndexFunc(all.items, func(v value) bool { return v.word("ctename") == name }))
	q := s.subquery(definition.field("ctequery"))
	if definition.has("cterecursive") {
		return autodepends.Opaque(q.Node)
	}
	return q
}

// up returns the scope that is the given number of levels further out.
func (s *scope) up(levels int) *scope {
	for ; levels != 0 && s.outer != nil; levels-- {
		s = s.outer
	}
	return s
}

// addSubqueries adds every subquery in the expression v to n, as an optional child.
func (s *scope) addSubqueries(n *autodepends.Node, v value) {
	if v.text == "QUERY" && v.items != nil {
		n.Optional = append(n.Optional, s.subquery(v).Node)
		return
	}
	for _, item := range v.items {
		s.addSubqueries(n, item)
	}
}

// addCondition adds v, an expression that is true for every row of n.
func (s *scope) addCondition(n *autodepends.Node, v value) { s.addTest(n, v, autodepends.Query{}) }

// addTest is like addCondition, but v may be the test expression of an IN or ANY. The argument "in" is then the
// subquery whose outputs v refers to.
func (s *scope) addTest(n *autodepends.Node, v value, in autodepends.Query) {
	args, link := v.field("args"), v.number("subLinkType")
	for _, operand := range s.strictOperands(v) {
		n.RejectNull(s.term(operand, in))
	}
	switch {
	case v.text == "BOOLEXPR" && v.word("boolop") == "and":
		for _, arg := range args.items {
			s.addTest(n, arg, in)
		}
		return
	case v.text == "SUBLINK" && (link == existsLink || link == anyLink):
		q := s.subquery(v.field("subselect"))
		n.Required = append(n.Required, q.Node)
		s.addTest(n, v.field("testexpr"), q)
		return
	case v.text == "OPEXPR" && slices.Contains(s.Equalities, v.word("opno")) &&
		!slices.Contains(s.Loose, v.word("inputcollid")):
		n.Equate(s.operand(n, args.at(0), in), s.operand(n, args.at(1), in))
		return
	}
	s.addSubqueries(n, v)
}

// strictOperands returns expressions that cannot be NULL if the condition v is true.
func (s *scope) strictOperands(v value) []value {
	switch {
	case v.text == "OPEXPR" && slices.Contains(s.Strict, v.word("opfuncid")):
		return v.field("args").items
	case v.text == "NULLTEST" && v.number("nulltesttype") == isNotNull:
		return []value{v.field("arg")}
	}
	return []value{v}
}

// operand translates one side of an equality, and adds its subqueries to n.
func (s *scope) operand(n *autodepends.Node, v value, in autodepends.Query) autodepends.Term {
	if v.text != "SUBLINK" || v.number("subLinkType") != scalarLink {
		s.addSubqueries(n, v)
		return s.term(v, in)
	}
	return n.AddScalar(s.subquery(v.field("subselect")))
}

// term translates an expression. See addTest for the argument "in".
func (s *scope) term(v value, in autodepends.Query) autodepends.Term {
	switch {
	case v.text == "VAR":
		return s.up(v.number("varlevelsup")).column(v.number("varno"), v.number("varattno")-1)
	case v.text == "PARAM" && v.number("paramkind") == externalParameter:
		return autodepends.Term{
			Param: v.number("paramid"), Kind: s.Kinds[v.word("paramtype")],
		}
	case v.text == "PARAM" && v.number("paramkind") == linkParameter:
		return in.Output(v.number("paramid") - 1)
	case v.text == "FUNCEXPR" && slices.Contains(s.Widenings, v.word("funcid")):
		return s.term(v.field("args").at(0), in)
	case v.text == "RELABELTYPE":
		t := s.term(v.field("arg"), in)
		if t.Kind == s.Kinds[v.word("resulttype")] && !slices.Contains(s.Loose, v.word("resultcollid")) {
			return t
		}
	}
	return autodepends.Term{}
}

// column returns a column of a range table entry. For a join, or a group entry in PostgreSQL 18 and later, the column
// is an expression over earlier entries.
func (s *scope) column(number, index int) autodepends.Term {
	if source, ok := s.sources[number]; ok {
		return source.Output(index)
	}
	entry := s.query.field("rtable").at(number - 1)
	expressions := entry.field("joinaliasvars")
	if entry.has("groupexprs") {
		expressions = entry.field("groupexprs")
	}
	if s.depth++; s.depth > maxDepth {
		return s.fail().Output(0)
	}
	defer func() { s.depth-- }()
	return s.term(expressions.at(index), autodepends.Query{})
}
