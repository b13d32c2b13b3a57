package config

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Dependency is one of an origin's depends options. It says which keys are invalidated when a row of a table changes:
//
//	t                 all of the origin's keys
//	t(a,b)            the keys whose wildcards equal these columns of the old or the new row
//	t(a) SELECT ...   the keys whose wildcards the query returns, with these columns as $1, $2, ...
//
// A Table of "auto" without columns asks the driver to derive the dependencies, unless a table has that name.
type Dependency struct {
	Table   string   // as in SQL, so it may have a schema and quotes
	Columns []string // as the database spells them, without quotes
	Query   string
}

const (
	maxRows   = 1_000_000 // rows in one value
	maxVerify = 10_000    // keys per second

	minLag        = 2 * time.Second // replication progress is measured only once a second
	defaultLag    = 5 * time.Second // applies with the option "follow log"
	defaultVerify = 1               // applies with the option "follow log"
)

var (
	dependencyForm = regexp.MustCompile(`(?s)^((?:"[^"]*"|[^\s(),"])+)\s*(\(([^()]*)\)\s*(.*))?$`)
	parameterForm  = regexp.MustCompile(`\$\d+`)
)

func (o *Origin) addDependency(text string) (want string) {
	const forms = `"table", "table(columns)" or "table(columns) SELECT ..."`
	parts := dependencyForm.FindStringSubmatch(strings.TrimSpace(text))
	if parts == nil {
		return forms
	}
	d := Dependency{Table: parts[1], Columns: columnNames(parts[3]), Query: parts[4]}
	o.Depends = append(o.Depends, d)
	return wanted(parts[2] == "" || d.Columns != nil, forms)
}

func (o *Origin) setColumns(text string) (want string) {
	o.Columns = columnNames(text)
	distinct := slices.Compact(slices.Sorted(slices.Values(o.Columns)))
	return wanted(o.Columns != nil && len(distinct) == len(o.Columns), "a comma-separated list of distinct names")
}

func (o *Origin) setLag(text string) (want string) {
	ok := originTime(&o.Lag, text, 0) == "" && (o.Lag == 0 || o.Lag >= minLag)
	return wanted(ok, "0, or a duration of "+minLag.String()+" or more")
}

// columnNames splits a list at its commas. It returns nil if a name is empty.
func columnNames(list string) []string {
	names := strings.Split(list, ",")
	for i, name := range names {
		names[i] = strings.Trim(strings.TrimSpace(name), `"`)
	}
	if slices.Contains(names, "") {
		return nil
	}
	return names
}

// collects reports whether each row of the query is an element of a container.
func (o *Origin) collects() bool { return o.As == "list" || o.As == "set" || o.As == "zset" }

// checkDatabaseOptions validates the options that control how values are built from an SQL database and kept fresh.
func (o *Origin) checkDatabaseOptions(hasPrimary bool) (problems []string) {
	needsFollow := o.Depends != nil || o.Lag > 0 || o.Verify > 0
	if !o.Counts() {
		if needsFollow || o.FollowLog || o.Columns != nil || o.Rows > 0 {
			return []string{"follow log, depends, lag, verify, columns and rows apply only to SQL databases"}
		}
		return nil
	}
	for _, rule := range []struct {
		broken  bool
		problem string
	}{
		{hasPrimary && !o.FollowLog, "primary requires follow log"},
		{needsFollow && !o.Follow, "depends, lag and verify require follow"},
		{
			o.FollowLog && o.Get != "" && o.Depends == nil,
			`follow log requires depends for each table that get reads, such as depends "orders(user_id)", or ` +
				`depends auto`,
		},
		{o.Table != "" && (o.Depends != nil || o.Rows > 0),
			"depends and rows require get, and cannot be combined with table"},
		{o.Table == "" && o.Columns != nil, "columns requires table"},
		{o.collects() && o.Rows == 0, "as " + o.As + " requires rows, such as rows 1000"},
		{o.Rows > 0 && (o.As == "hash" || o.As == "text"), "rows requires as json, list, set or zset"},
		{o.Rows > 0 && (o.Writes() || o.Expires != "" && o.Expires != "no"),
			"rows cannot be combined with write or expires"},
	} {
		if rule.broken {
			problems = append(problems, rule.problem)
		}
	}
	for _, d := range o.Depends {
		if want := d.check(strings.Count(o.Pattern, "*")); want != "" {
			problems = append(problems, "expected "+want+" in depends "+d.Table)
		}
	}
	return problems
}

// check verifies that the columns match the pattern's wildcards or the query's parameters. It returns what was
// expected, or "".
func (d Dependency) check(wildcards int) (want string) {
	switch {
	case d.Columns == nil:
		return ""
	case d.Query == "" || wildcards == 0:
		return wanted(len(d.Columns) == wildcards,
			fmt.Sprintf("as many columns as the pattern has wildcards (%d)", wildcards))
	}
	used := parameterForm.FindAllString(d.Query, -1)
	for i, column := range d.Columns {
		if parameter := "$" + strconv.Itoa(i+1); !slices.Contains(used, parameter) {
			return parameter + " for " + column + " (in a shell, use single quotes so that it is not expanded)"
		}
	}
	return ""
}
