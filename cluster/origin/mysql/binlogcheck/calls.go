package binlogcheck

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"duva/cluster/internal/sliceutil"
	"duva/cluster/origin/mysql/binlog"
	"duva/cluster/origin/mysql/expandedquery"
)

const (
	// functionsQuery returns each stored function's name, declared data access and modification time. That time only
	// has whole seconds, so it could hide a second change. While it is recent, the query therefore appends the current
	// time, which makes every result differ.
	functionsQuery = `SELECT routine_name, sql_data_access,
CONCAT(last_altered, IF(ABS(TIMESTAMPDIFF(SECOND, last_altered, NOW())) < 2, NOW(6), ''))
FROM information_schema.routines WHERE routine_type = 'FUNCTION' AND routine_schema = $1 ORDER BY routine_name`
	bodyQuery = `SELECT routine_definition FROM information_schema.routines
WHERE routine_type = 'FUNCTION' AND routine_schema = $1 AND routine_name = $2`
)

// noteUnfollowed records a way in which the query may read other tables, whose changes would not be followed.
func (in *inspection) noteUnfollowed(way string) {
	in.unfollowed = sliceutil.AppendNew(in.unfollowed, way)
}

// findCalls reports as unfollowed any sequences in sql, and any functions that are not known to be harmless. schema is
// the default schema.
func (in *inspection) findCalls(sql, schema string) {
	w := split(sql)
	for i, text := range w {
		if rest := w[i:]; rest.takeOneOf("NEXT", "PREVIOUS") && rest.take("VALUE", "FOR") {
			in.noteUnfollowed("a sequence")
		}
		if text != "(" || !w.calls(i) || !expandedquery.IsName(w[i-1]) || w.namesColumns(i) {
			continue
		}
		call := w[i-1 : i]
		if i > 2 && w[i-2] == "." {
			call = w[i-3 : i]
		}
		builtIn := len(call) == 1 && expandedquery.IsBuiltIn(call[0])
		if name := call.name(schema); !in.isHarmless(name, builtIn) {
			in.noteUnfollowed("the function " + name.Table)
		}
	}
}

// namesColumns reports whether the parenthesis at w[i] opens the column list of a WITH query or a derived table.
func (w words) namesColumns(i int) bool {
	rest := w[i:]
	rest.list()
	return rest.take("AS", "(") || w.at(i-2) == ")" || w.at(i-3) == ")" && strings.EqualFold(w.at(i-2), "AS")
}

// These patterns search a function's body. We can't use split, because the catalog stores the body without the escapes
// in its strings.
var (
	readsTables = regexp.MustCompile(`(?is)\bselect\b.*\bfrom\b|\b(call|table|nextval|lastval|value\s+for)\b`)
	innerCall   = regexp.MustCompile(`(?:([\w$[:^ascii:]]+)\x60?\s*\.\s*\x60?)?([\w$[:^ascii:]]+)\x60?\s*\(`)
)

// isHarmless reports whether a function reads no table, as far as the database user can see. A stored function must
// declare NO SQL. The server doesn't enforce that, so the body is checked too, and a hidden body is reported as
// unfollowed. If the user sees no such function, isHarmless returns ifUnknown.
func (in *inspection) isHarmless(name binlog.Name, ifUnknown bool) bool {
	all := in.functionsOf(name.Schema)
	i := slices.IndexFunc(all, func(row []string) bool { return strings.EqualFold(row[0], name.Table) })
	if i < 0 {
		return ifUnknown
	}
	if harmless, known := in.harmless[name]; known {
		return harmless
	}
	in.Fingerprint += fmt.Sprintln(all) // a hidden body may call any function in the schema
	body := in.value(bodyQuery, name)
	harmless := all[i][1] == "NO SQL" && !readsTables.MatchString(body)
	if harmless && body == "" {
		in.noteUnfollowed("the hidden body of " + name.Table)
		in.Fingerprint += "hidden\n" // so that a later grant is noticed
	}
	in.harmless[name] = harmless // stops infinite recursion
	for _, call := range innerCall.FindAllStringSubmatch(body, -1) {
		inner := binlog.Name{Schema: cmp.Or(call[1], name.Schema), Table: call[2]}
		harmless = in.isHarmless(inner, call[1] == "") && harmless
	}
	in.harmless[name] = harmless
	return harmless
}

// functionsOf returns the cached result of functionsQuery for schema.
func (in *inspection) functionsOf(schema string) [][]string {
	rows, known := in.functions[schema]
	if !known {
		var err error
		rows, err = in.Ask(3, functionsQuery, schema)
		in.refuse(err)
		in.functions[schema] = rows
	}
	return rows
}
