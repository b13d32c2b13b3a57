package pgwire

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"duva/cluster/origin"
	"duva/cluster/origin/driver/sqlrows"
)

// Source says how keys are loaded and written: the options of a line in the settings.
type Source struct {
	Table string // "": Get is set
	Get   string // SQL with the parameters $1, $2, ..
	As    string // text, json, hash, or "" for text if there is one column, and else json
	Stars int    // number of stars in the pattern

	// Write prepares the statements for writes, too. Without a Table these are Set and Del.
	Write    bool
	Set, Del string

	// Name distinguishes the statements of several Sources on one connection.
	Name string

	// Expires is the column that says when a row expires. It is not part of the value. "no" means that there is none. So does "",
	// but see origin.AmbiguousExpiry.
	Expires string

	// Public means that unqualified names must not lead to another table than they do in the schema public.
	Public bool

	// Pooled means that each transaction may run in another session of the server, so no statement is kept there.
	Pooled bool

	Columns string // the only columns of the Table that are used, with commas between them; "": all
	Rows    int    // a value has all rows of Get, which may be this many; 0: it has the first one

	// Canonical means that a key of Get is absent unless the server would write its stars in the same way.
	Canonical bool
}

// Statements are the prepared statements of a connection.
type Statements struct {
	source         Source
	get            query
	table          table // unless own is set
	own            bool  // get, set and del are the user's
	set, del       statement
	move, position statement // of the outbox

	// For the writes to a table.
	layout statement             // sameLayout
	sets   map[string]*statement // by row.form; mostForms at most
}

// mostForms is the number of statements for writes that a connection keeps for one table. Writes with other forms are parsed each time.
const mostForms = 64

// setOf returns the statement for the writes to the table that have a form.
func (s *Statements) setOf(form string, sql func() string) *statement {
	set := s.sets[form]
	if set != nil {
		return set
	}
	set = &statement{sql: sql()}
	if len(s.sets) < mostForms {
		set.name, s.sets[form] = s.nameOf("set"+strconv.Itoa(len(s.sets))+"-"), set
	}
	return set
}

// nameOf returns the name under which the server keeps a statement, or "" if it cannot.
func (s *Statements) nameOf(kind string) string {
	if s.source.Pooled {
		return ""
	}
	return kind + s.source.Name
}

// appendKey appends the arguments of get or del.
func (s *Statements) appendKey(args []Arg, of *statement, stars [][]byte) []Arg {
	if s.source.Canonical && of == &s.get.statement {
		return appendKey(args, stars[:min(len(stars), len(of.params)/2)])
	}
	if s.own {
		return of.appendArgs(args, stars...)
	}
	return appendKey(args, stars)
}

// hashes reports whether the values of a table are hashes.
func (s *Statements) hashes() bool { return !s.own && s.get.names != nil }

// query loads a key.
type query struct {
	statement
	names   [][]byte // the fields of a hash; nil if the value is a string
	expires bool     // the last column has the seconds until the row expires

	form    sqlrows.Form // zero if the value is the first row
	further int          // the number of rows that a load asks for after the first
	warning string       // for each origin.Found
}

// Prepare prepares the statements of a Source. It asks the server for the columns of the table and of the result first.
type Prepare struct {
	Source     Source
	Statements *Statements // the result; nil if there is an error
	Err        error       // the reason why the server refuses a statement

	step      func(out []byte) ([]byte, bool, error) // called when the server has answered everything
	table     table
	described []description // of the statements since the last step
	named     []*statement  // those that the server may have prepared
	creating  bool          // the server answers createPositions next
}

// Begin implements Talk.
func (p *Prepare) Begin(out []byte) []byte {
	if p.Source.Write {
		p.creating = true
		out = appendRun(out, createPositions)
	}
	if p.Source.Public {
		out = appendRun(out, checkPublic, Arg{Value: p.Source.bareNames()})
	}
	if p.Source.Table == "" {
		return p.describe(out, p.Source.Get)
	}
	p.step = p.useTable
	return appendSync(appendRun(out, tableColumns, Arg{Value: []byte(p.Source.Table)}))
}

// Receive implements Talk.
func (p *Prepare) Receive(kind byte, body, out []byte) (answer []byte, done bool, err error) {
	last := len(p.described) - 1
	switch kind {
	case kindParseComplete:
		p.described = append(p.described, description{})
	case kindParameters:
		if last >= 0 {
			p.described[last].params, err = parseParameters(body)
		}
	case kindRowDescription:
		if last >= 0 {
			p.described[last].columns, err = parseColumns(body)
		}
	case kindDataRow:
		var row [][]byte
		if row, err = parseRow(nil, body); err == nil {
			p.table.add(row)
		}
	case kindError:
		problem := parseError(body)
		if e, ok := problem.(*Error); ok && p.creating {
			e.Message = "cannot create the table duva_position: " + e.Message + needs(e, "the right CREATE on the schema")
		}
		if e, ok := problem.(*Error); ok && e.Code == "42P01" && p.table.name == "" && hasBareCapitals(p.Source.Table) {
			e.Message += "; PostgreSQL reads capitals as small letters unless they are in double quotes: table '" + quoteName(p.Source.Table) + "'"
		}
		if p.Err = hiddenRefusal(problem); p.Err == nil {
			p.Err = verdict(problem)
		}
	case kindCommandComplete:
		p.creating = false
	case kindReady:
		p.creating = false
		if p.Err == nil {
			if out, done, err = p.step(out); !errors.As(err, &origin.Refused{}) {
				return out, done, err
			}
			p.Err = err
		}
		if p.named == nil {
			return out, true, nil
		}
		for _, s := range p.named { // otherwise their names would be taken at the next attempt
			out = appendClose(out, s.name)
		}
		p.named = nil
		return appendSync(out), false, nil
	case kindBindComplete, kindCloseComplete, kindNoData:
	default:
		err = unexpected(kind)
	}
	return out, false, err
}

// hasBareCapitals reports whether a name has capitals, and neither quotes nor a schema.
func hasBareCapitals(name string) bool {
	return name != strings.ToLower(name) && !strings.ContainsAny(name, `".`)
}

func refuse(format string, args ...any) error {
	return origin.Refused{Reason: fmt.Sprintf(format, args...)}
}

// useTable makes the query for a table.
func (p *Prepare) useTable(out []byte) ([]byte, bool, error) {
	switch t := &p.table; {
	case len(t.key) == 0:
		return out, false, refuse("the table %s has no primary key; use get instead of table", p.Source.Table)
	case len(t.key) != p.Source.Stars:
		return out, false, refuse("the primary key of the table %s has %d columns, but the pattern has %d stars", t.name, len(t.key), p.Source.Stars)
	}
	if err := p.table.restrict(&p.Source); err != nil {
		return out, false, err
	}
	if err := p.table.setDeadline(p.Source.Expires); err != nil {
		return out, false, err
	}
	return p.describe(out, p.table.get()), false, nil
}

// describe asks for the columns of a query.
func (p *Prepare) describe(out []byte, get string) []byte {
	get = strings.TrimRight(get, "; \t\r\n")
	p.described = nil
	p.step = func(out []byte) ([]byte, bool, error) { return p.prepare(out, get) }
	return appendSync(appendParse(out, "", get))
}

// prepare prepares the final statements.
func (p *Prepare) prepare(out []byte, get string) ([]byte, bool, error) {
	if len(p.described) == 0 {
		return out, false, unexpected(kindReady)
	}
	d := p.described[len(p.described)-1]
	own := p.Source.Table == ""
	if own && len(d.params) > p.Source.Stars {
		return out, false, refuse("the query has %d parameters, but the pattern has %d stars", len(d.params), p.Source.Stars)
	}
	q, err := p.queryOf(get, d)
	if err != nil {
		return out, false, err
	}
	all := &Statements{source: p.Source, get: *q, table: p.table, own: own, sets: map[string]*statement{}}
	var list []*statement
	add := func(s *statement, name, sql string) {
		s.name, s.sql = all.nameOf(name), sql
		out = appendParse(out, s.name, sql)
		list = append(list, s)
	}
	add(&all.get.statement, "get", q.sql)
	if p.Source.Write {
		switch {
		case !own:
			add(&all.layout, "layout", sameLayout)
			add(&all.del, "del", p.table.del(""))
		case p.Source.Set == "" || p.Source.Del == "":
			return out, false, refuse("writes need table, or both set and del")
		default:
			add(&all.set, "set", p.Source.Set)
			add(&all.del, "del", p.Source.Del)
		}
		add(&all.move, "move", movePosition)
		add(&all.position, "position", readPosition)
	}
	p.described, p.named = nil, list
	p.step = func(out []byte) ([]byte, bool, error) {
		if len(p.described) != len(list) {
			return out, false, unexpected(kindReady)
		}
		for i, s := range list {
			s.describe(&p.described[i])
		}
		if q.form.Most > 0 && !q.form.JSON() && len(all.get.columns) != len(d.columns) {
			return out, false, errChanged
		}
		if n, most := len(all.set.params), p.Source.Stars+2; n > most { // the stars, the value and the deadline
			return out, false, refuse("the statement set has %d parameters; want at most %d", n, most)
		}
		if n, most := len(all.del.params), p.Source.Stars; own && n > most {
			return out, false, refuse("the statement del has %d parameters; want at most %d", n, most)
		}
		p.Statements = all
		return out, true, nil
	}
	return appendSync(out), false, nil
}

// deadlineAmong returns the column of a user's query that says when a row expires, or "": see Source.Expires.
func deadlineAmong(columns []column, option string) (string, error) {
	name := sqlrows.DeadlineColumn(option)
	times := []int32{kindTimestampTZ, kindTimestamp, kindDate, kindText, kindVarchar}
	switch {
	case slices.ContainsFunc(columns, func(c column) bool { return c.name == name && slices.Contains(times, c.kind) }):
		if option == "" {
			return "", refuse(origin.AmbiguousExpiry)
		}
		return name, nil
	case name != "" && option != "":
		return "", refuse("the option expires needs a column %q with a time in the result of the query", name)
	}
	return "", nil
}

// shape returns a query whose result has the form that query.found reads. The server makes the JSON and computes the time
// left, so the clocks of the two machines may differ.
func shape(get, as, deadline string, columns []column) (*query, error) {
	q := &query{statement: statement{sql: get}}
	var values []string
	for _, c := range columns {
		if c.name == deadline {
			q.expires = true
			continue
		}
		values = append(values, "q."+quoteName(c.name))
		q.names = append(q.names, []byte(c.name))
	}
	if len(values) == 0 {
		return nil, refuse("the query returns no column with a value")
	}
	if as == "" {
		as = "text"
		if len(values) > 1 {
			as = "json"
		}
	}
	if as == "text" && len(values) > 1 {
		return nil, refuse("the query returns %d columns; as text needs a single one", len(values))
	}
	if as != "hash" {
		q.names = nil
	}
	list := strings.Join(values, ", ")
	left := ", extract(epoch FROM q." + quoteName(deadline) + "::timestamptz) - extract(epoch FROM now())"
	switch {
	case as == "json" && q.expires:
		q.sql = "SELECT row_to_json(r.*)" + left + " FROM (" + get + "\n) q, LATERAL (SELECT " + list + ") r"
	case as == "json":
		q.sql = "SELECT row_to_json(q.*) FROM (" + get + "\n) q"
	case q.expires:
		q.sql = "SELECT " + list + left + " FROM (" + get + "\n) q"
	}
	return q, nil
}

// found returns the value in a row. A hash has no field for a column that is NULL. The key does not exist if all columns are
// NULL, or if the row has expired.
func (q *query) found(row [][]byte) origin.Found {
	f := origin.Found{Warning: q.warning}
	if q.expires {
		var expired bool
		if f.TTL, expired = timeLeft(string(row[len(row)-1])); expired {
			return origin.Found{}
		}
		f.Firm, row = f.TTL > 0, row[:len(row)-1]
	}
	if q.names == nil {
		f.Exists, f.Value = row[0] != nil, slices.Clone(row[0])
		return f
	}
	for i, value := range row {
		if value != nil {
			f.Fields = append(f.Fields, q.names[i], slices.Clone(value))
		}
	}
	f.Exists = f.Fields != nil
	return f
}

// timeLeft reads a number of seconds. The result is 0 if there is no limit.
func timeLeft(seconds string) (left time.Duration, expired bool) {
	s, err := strconv.ParseFloat(seconds, 64)
	switch {
	case err != nil || s*float64(time.Second) >= math.MaxInt64: // NULL or infinity
		return 0, false
	case s <= 0:
		return 0, true
	}
	return max(time.Duration(s*float64(time.Second)), 1), false
}
