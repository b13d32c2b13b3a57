package pgwire

import (
	"bytes"
	"fmt"
)

// inspection is a query about table $1 and its triggers named $2. It returns these columns:
//
//   - a hash that changes whenever rows may have changed without a notification: when a table or partition is replaced,
//     added, removed, truncated or altered, and when a trigger is disabled or enabled
//   - a table whose trigger is missing or disabled
//   - a table whose trigger is not ENABLE ALWAYS
//   - whether the trigger differs from this session in one of the settings $3, which affect how keys are spelled
//   - whether the trigger builds keys from other columns than the primary key
var inspection = TableTree("to_regclass($1::text)") + `
SELECT hashtextextended(string_agg(concat_ws(' ', c.oid, c.relfilenode, g.oid, g.xmin, ` + layoutOf("c.oid") + `), ',' ORDER BY c.oid), 0),
min(c.oid::regclass::text) FILTER (WHERE g.oid IS NULL OR g.tgenabled IN ('D', 'R')),
min(c.oid::regclass::text) FILTER (WHERE g.tgenabled = 'O'),
bool_or(NOT coalesce(p.proconfig, '{}') @> ARRAY(SELECT s || '=' || current_setting(s) FROM unnest($3::text[]) s)),
bool_or(ARRAY(SELECT replace(m[1], '""', '"') FROM regexp_matches(p.prosrc, '[(]NEW[)][.]"((?:[^"]|"")*)"', 'g') m) COLLATE "C" <>
ARRAY(SELECT a.attname::text FROM pg_index i CROSS JOIN unnest(i.indkey::int2[]) WITH ORDINALITY k (number, place) JOIN pg_attribute a
ON a.attrelid = i.indrelid AND a.attnum = k.number WHERE i.indrelid = to_regclass($1::text) AND i.indisprimary AND k.place <= i.indnkeyatts ORDER BY k.place))
FROM tree JOIN pg_class c USING (oid) LEFT JOIN pg_trigger g ON g.tgrelid = c.oid AND g.tgname = $2::text::name LEFT JOIN pg_proc p ON p.oid = g.tgfoid`

// settingsOfOutput lists the settings that affect how a type is printed, by output function.
var settingsOfOutput = map[string][]string{
	"timestamptz_out": {"TimeZone", "DateStyle"},
	"timestamp_out":   {"DateStyle"},
	"date_out":        {"DateStyle"},
	"interval_out":    {"IntervalStyle"},
	"byteaout":        {"bytea_output"},
}

// Listen is the Talk (request-response exchange) that runs LISTEN and, if the origin has a table, checks that its
// trigger exists. The Notices method then reads the notifications. A migration can replace the table or drop the
// trigger without a notification. To detect that, repeat the check with AppendCheck.
type Listen struct {
	Err error // why there will be no notifications
	Gap error // why some changes send no notification

	table, trigger string
	settings       string // SQL array of the settings that affect keys; a slice would make Listen incomparable
	state          string // the first column of the last inspection
}

// NewListen returns the Listen for the origin with the given key pattern.
func NewListen(s *Statements, pattern string) *Listen {
	if s.own {
		return &Listen{}
	}
	l := &Listen{table: s.source.Table, trigger: TriggerName(pattern)}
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

// AppendCheck appends a request that inspects the table, if any, and gets an immediate reply. Notices reads the reply.
func (l *Listen) AppendCheck(out []byte) []byte {
	if l.table != "" {
		out = appendRun(out, inspection,
			Arg{Value: []byte(l.table)}, Arg{Value: []byte(l.trigger)}, Arg{Value: []byte(l.settings)})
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

// inspect decodes an inspection's result, and sets Err and Gap. changed reports whether its hash differs from the last
// one.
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
		l.Gap = fmt.Errorf(
			"the trigger of the table %s writes keys with another time zone or format than this server: %s",
			l.table, advice)
	case row[2] != nil:
		l.Gap = fmt.Errorf("the trigger of the table %s misses changes in the replication role: %s", row[2], advice)
	}
	return changed, nil
}

// Notices returns the changed keys in the input. The result all is true if any key may have changed. If the input
// includes the reply to a check, Notices sets Err and Gap. The caller must pass in[used:] again, with more data.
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
			_, key, _ := bytes.Cut(body[4:], []byte{0}) // skip the process ID and the channel
			key, _, _ = bytes.Cut(key, []byte{0})
			all = all || len(key) == 0
			keys = append(keys, bytes.Clone(key))
		}
	}
}

// Notices is like Listen.Notices, for a connection that sends no checks.
func Notices(in []byte) (keys [][]byte, all bool, used int, err error) {
	return new(Listen).Notices(in)
}

// AppendPing appends a request that gets an immediate reply.
func AppendPing(out []byte) []byte { return appendSync(out) }

// A pooler may accept LISTEN, and then hand the session to other clients. These statements detect that: a connection
// that has run TrialListen must receive a notification when another one runs TrialNotify.
const (
	TrialListen = "LISTEN " + Channel + "_trial"
	TrialNotify = "NOTIFY " + Channel + "_trial"
	TrialEnd    = "UNLISTEN " + Channel + "_trial"
)

// Run is the Talk for a statement without parameters, whose result is ignored. A server error is fatal to the
// connection.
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
