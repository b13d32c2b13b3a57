package pgwire

import (
	"bytes"
	"fmt"

	"duva/cluster/internal/origincache/driver/postgres/pgtrigger"
)

// inspection describes the table $1 and its triggers with the name $2. The first column changes whenever rows may have changed
// without a notice: when a table or partition is replaced, added, removed, emptied or gets other columns, and when a trigger is
// switched off or on. The others name a table without the trigger, one whose trigger does not always run, and say whether the
// trigger makes keys with other settings than this session, or from other columns than those of the primary key. The settings count
// only for keys whose text depends on them.
var inspection = pgtrigger.Tree("to_regclass($1::text)") + `
SELECT hashtextextended(string_agg(concat_ws(' ', c.oid, c.relfilenode, g.oid, g.xmin, ` + layoutOf("c.oid") + `), ',' ORDER BY c.oid), 0),
min(c.oid::regclass::text) FILTER (WHERE g.oid IS NULL OR g.tgenabled IN ('D', 'R')),
min(c.oid::regclass::text) FILTER (WHERE g.tgenabled = 'O'),
bool_or(NOT coalesce(p.proconfig, '{}') @> ARRAY(SELECT s || '=' || current_setting(s) FROM unnest($3::text[]) s)),
bool_or(ARRAY(SELECT replace(m[1], '""', '"') FROM regexp_matches(p.prosrc, '[(]NEW[)][.]"((?:[^"]|"")*)"', 'g') m) COLLATE "C" <>
ARRAY(SELECT a.attname::text FROM pg_index i CROSS JOIN unnest(i.indkey::int2[]) WITH ORDINALITY k (number, place) JOIN pg_attribute a
ON a.attrelid = i.indrelid AND a.attnum = k.number WHERE i.indrelid = to_regclass($1::text) AND i.indisprimary AND k.place <= i.indnkeyatts ORDER BY k.place))
FROM tree JOIN pg_class c USING (oid) LEFT JOIN pg_trigger g ON g.tgrelid = c.oid AND g.tgname = $2::text::name LEFT JOIN pg_proc p ON p.oid = g.tgfoid`

// settingsOfOutput has the settings on which the text of a type depends, by the function that makes it.
var settingsOfOutput = map[string][]string{
	"timestamptz_out": {"TimeZone", "DateStyle"},
	"timestamp_out":   {"DateStyle"},
	"date_out":        {"DateStyle"},
	"interval_out":    {"IntervalStyle"},
	"byteaout":        {"bytea_output"},
}

// Listen begins to listen for changes, and then reads the notices. If the line has a table, its trigger must exist. The caller sends
// AppendCheck from time to time, because a migration can replace the table or remove the trigger without a notice.
type Listen struct {
	Err error // the reason why there will be no notices
	Gap error // the reason why some changes cause no notice

	table, trigger string
	settings       string // the names of those that concern the keys, as an array; a slice would make Listen incomparable
	state          string // the first column of the last inspection
}

// NewListen returns the Talk for a line with a pattern.
func NewListen(s *Statements, pattern string) *Listen {
	if s.own {
		return &Listen{}
	}
	l := &Listen{table: s.source.Table, trigger: pgtrigger.Name(pattern)}
	var names [][]byte
	for _, f := range s.table.key {
		for _, name := range settingsOfOutput[f.output] {
			names = append(names, []byte(name))
		}
	}
	l.settings = string(appendArray(nil, names))
	return l
}

// Begin implements Talk.
func (l *Listen) Begin(out []byte) []byte { return l.AppendCheck(appendRun(out, "LISTEN "+Channel)) }

// AppendCheck appends a request that the server answers at once. Notices reads the answer.
func (l *Listen) AppendCheck(out []byte) []byte {
	if l.table != "" {
		out = appendRun(out, inspection, Arg{Value: []byte(l.table)}, Arg{Value: []byte(l.trigger)}, Arg{Value: []byte(l.settings)})
	}
	return AppendPing(out)
}

// Receive implements Talk.
func (l *Listen) Receive(kind byte, body, out []byte) (answer []byte, done bool, err error) {
	switch kind {
	case kindDataRow:
		_, err = l.inspect(body)
	case kindError:
		l.Err = verdict(parseError(body))
	}
	return out, kind == kindReady, err
}

// inspect reads the result of an inspection, and sets Err and Gap. changed reports whether it differs from the last one.
func (l *Listen) inspect(body []byte) (changed bool, err error) {
	row, err := parseRow(nil, body)
	if err != nil || len(row) != 5 {
		return false, unexpected(kindDataRow)
	}
	const advice = "see ORIGIN SQL"
	changed, l.state, l.Err, l.Gap = l.state != string(row[0]), string(row[0]), nil, nil
	switch {
	case row[0] == nil:
		l.Err = fmt.Errorf("the table %s does not exist", l.table)
	case row[1] != nil:
		l.Err = fmt.Errorf("the table %s has no trigger: %s", row[1], advice)
	case string(row[4]) == "t":
		l.Gap = fmt.Errorf("the trigger of the table %s was made for another primary key: %s", l.table, advice)
	case string(row[3]) == "t":
		l.Gap = fmt.Errorf("the trigger of the table %s writes keys with another time zone or format than this server: %s", l.table, advice)
	case row[2] != nil:
		l.Gap = fmt.Errorf("the trigger of the table %s misses changes in the replication role: %s", row[2], advice)
	}
	return changed, nil
}

// Notices returns the keys in the messages of the connection. all means that any key may have changed. It sets Err and Gap if the
// answer to a check is among the messages. The caller keeps the input after the first used bytes.
func (l *Listen) Notices(in []byte) (keys [][]byte, all bool, used int, err error) {
	for {
		kind, body, n, err := scan(in[used:], loginBytes)
		if n == 0 || err != nil {
			return keys, all, used, err
		}
		used += n
		switch kind {
		case kindError:
			return keys, all, used, parseError(body)
		case kindDataRow:
			changed, err := l.inspect(body)
			if all = all || changed; err != nil {
				return keys, all, used, err
			}
		case kindNotification:
			if len(body) < 4 {
				return keys, all, used, unexpected(kind)
			}
			_, key, _ := bytes.Cut(body[4:], []byte{0}) // after the process and the channel
			key, _, _ = bytes.Cut(key, []byte{0})
			all = all || len(key) == 0
			keys = append(keys, bytes.Clone(key))
		}
	}
}

// Notices is Listen.Notices for a connection without checks.
func Notices(in []byte) (keys [][]byte, all bool, used int, err error) {
	return new(Listen).Notices(in)
}

// AppendPing appends a request that the server answers at once.
func AppendPing(out []byte) []byte { return appendSync(out) }

// A pooler may accept LISTEN, and then give the session to other clients. These statements find that out: a connection that has run
// TrialListen must receive a notice when another one runs TrialNotify.
const (
	TrialListen = "LISTEN " + Channel + "_trial"
	TrialNotify = "NOTIFY " + Channel + "_trial"
	TrialEnd    = "UNLISTEN " + Channel + "_trial"
)

// Run is the Talk for a statement without parameters whose result does not matter. An error of the server ends the connection.
type Run string

// Begin implements Talk.
func (r Run) Begin(out []byte) []byte { return appendSync(appendRun(out, string(r))) }

// Receive implements Talk.
func (r Run) Receive(kind byte, body, out []byte) (answer []byte, done bool, err error) {
	if kind == kindError {
		err = parseError(body)
	}
	return out, kind == kindReady, err
}
