package pgwire

import (
	"bytes"
	"slices"
	"strconv"
	"strings"
	"time"

	"duva/cluster/origin"
)

// The table duva_position has the number of the last write that each outbox has stored here. A transaction moves it together
// with its writes. So a transaction that was sent twice, or that arrives late from a server which no longer leads, fails as
// a whole.
const (
	createPositions = `DO $$BEGIN
PERFORM pg_advisory_xact_lock(hashtext('duva_position'));
IF to_regclass('duva_position') IS NULL THEN
	CREATE TABLE duva_position (outbox text PRIMARY KEY, seq bigint NOT NULL);
END IF;
END$$`

	// movePosition fails with a division by zero if the position is not $2. An outbox begins at 0.
	movePosition = `WITH moved AS (INSERT INTO duva_position AS p (outbox, seq)
SELECT $1::text, $3::bigint WHERE $2::bigint = 0 OR EXISTS (SELECT FROM duva_position WHERE outbox = $1)
ON CONFLICT (outbox) DO UPDATE SET seq = $3 WHERE p.seq = $2 RETURNING 1) SELECT 1 / count(*) FROM moved`

	readPosition = `SELECT seq FROM duva_position WHERE outbox = $1`
)

// Stores writes a batch of origin.MostWrites at most in one transaction. The server's answers to so many fit into the
// buffers of the sockets, so the client need not read before it has written everything.
type Stores struct {
	Statements *Statements
	Outbox     string
	From, To   uint64
	Writes     []origin.Write
	Now        time.Time

	// Err is the result: an origin.Refused, an origin.Elsewhere, an origin.Unwritable, another error if the server could not
	// work, or nil. Refused is the index of the refused write, or -1.
	Err     error
	Refused int

	// ReadOnly reports whether the server has refused the transaction because it is no primary. A new connection may lead to one.
	ReadOnly bool

	pipeline pipeline
	next     int  // the statement that the server answers next: see firstWrite
	bound    bool // the server has accepted its arguments
	asking   bool
	misfit   error // the reason why the table cannot have the last write of the pipeline; nil: it can, as far as the client knows
	last     int   // the index of that write
	open     bool  // the pipeline lacks its Sync, which commits, until the server has said how many rows each set has changed
	idle     int   // the first write whose set has changed no row; -1: there is none

	// Deletions of keys that cannot exist, such as user:x for an int. The server has rolled the transaction back because of the last
	// one, so the transaction runs again without them if repeats is true.
	needless []int
	repeats  bool
}

// mostNeedless bounds the repetitions of a transaction, so that its time is sufficient. Further such deletions are refused.
const mostNeedless = 10

// failure ends a transaction in the place of a write that the table cannot have. The statements before it still run, because
// they may show that the batch was stored before, or that the table has other columns by now.
var failure = &statement{sql: "SELECT 1 / 0"}

// firstWrite returns the number of statements before the writes: that for the position, and with a table that for its layout.
func (s *Stores) firstWrite() int {
	if s.Statements.table.layout == "" {
		return 1
	}
	return 2
}

// Begin implements Talk.
func (s *Stores) Begin(out []byte) []byte {
	s.Refused, s.idle, s.pipeline = -1, -1, pipeline{}
	all := s.Statements
	number := func(n uint64) []byte { return strconv.AppendUint(nil, n, 10) }
	out = s.pipeline.execute(out, &all.move, 0, []Arg{{Value: []byte(s.Outbox)}, {Value: number(s.From)}, {Value: number(s.To)}})
	if s.firstWrite() > 1 {
		out = s.pipeline.execute(out, &all.layout, 0, []Arg{{Value: []byte(all.source.Table)}, {Value: []byte(all.table.layout)}})
	}
	var args []Arg
	for s.last = range s.Writes {
		var next *statement
		next, args, s.misfit = s.statementOf(s.last, args[:0])
		if out = s.pipeline.execute(out, next, 0, args); s.misfit != nil {
			break
		}
	}
	if s.open = all.own && len(s.Writes) > 0; s.open {
		return appendFlush(out)
	}
	return appendSync(out)
}

// completed notes the end of a statement. After the last one of an open pipeline, it appends the end of the transaction.
func (s *Stores) completed(tag, out []byte) []byte {
	if at := s.next - s.firstWrite(); s.open && at >= 0 && s.idle < 0 && !s.deletes(at) && changedNoRow(tag) {
		s.idle = at
	}
	s.next, s.bound = s.next+1, false
	if !s.open || s.next < s.firstWrite()+len(s.Writes) {
		return out
	}
	if s.open = false; s.idle >= 0 {
		out = s.pipeline.execute(out, failure, 0, nil)
	}
	return appendSync(out)
}

// deletes reports whether a write deletes its row. One that deletes the last fields of a hash does not, because the row may have more.
func (s *Stores) deletes(i int) bool { return s.Writes[i].Delete && !s.Writes[i].Emptied() }

// statementOf returns the statement for a write, and appends its arguments. misfit is the reason if the statement is failure.
func (s *Stores) statementOf(i int, args []Arg) (_ *statement, _ []Arg, misfit error) {
	all, w := s.Statements, &s.Writes[i]
	switch {
	case slices.Contains(s.needless, i): // it changes nothing, and the others keep their places
		return &all.position, append(args, Arg{Value: []byte(s.Outbox)}), nil
	case s.deletes(i) && w.Expects != nil && !all.own:
		x := all.table.expectationOf(w.Expects, all.hashes())
		return all.setOf(x.form(), x.del), x.appendArgs(appendKey(args, w.Stars)), nil
	case s.deletes(i):
		return &all.del, all.appendKey(args, &all.del, w.Stars), nil
	case !all.own:
		r, misfit := all.table.rowOf(w, all.hashes(), s.Now)
		if misfit != nil {
			return failure, args, misfit
		}
		return all.setOf(r.form(), r.sql), r.appendArgs(appendKey(args, w.Stars)), nil
	}
	value := w.Value
	if w.Fields != nil || w.Emptied() {
		value = appendArray(nil, w.Fields)
	}
	var deadline []byte
	if !w.Keep && w.TTL != 0 {
		deadline = s.Now.Add(w.TTL).UTC().AppendFormat(nil, time.RFC3339Nano)
	}
	return &all.set, all.set.appendArgs(args, append(slices.Clip(w.Stars), value, deadline)...), nil
}

// appendArray appends an array of texts as the server reads it.
func appendArray(out []byte, texts [][]byte) []byte {
	out = append(out, '{')
	for i, text := range texts {
		if i > 0 {
			out = append(out, ',')
		}
		out = append(out, '"')
		for _, c := range text {
			if c == '"' || c == '\\' {
				out = append(out, '\\')
			}
			out = append(out, c)
		}
		out = append(out, '"')
	}
	return append(out, '}')
}

// Receive implements Talk.
func (s *Stores) Receive(kind byte, body, out []byte) (answer []byte, done bool, err error) {
	switch kind {
	case kindCloseComplete, kindParseComplete, kindParameters, kindRowDescription, kindNoData:
	case kindBindComplete:
		s.bound = true
	case kindDataRow:
		if s.asking {
			err = s.position(body)
		} else if at := s.next - s.firstWrite(); !s.Statements.own && 0 <= at && at < len(s.Writes) && !s.deletes(at) {
			s.Writes[at].Differs = s.Writes[at].Differs || !bytes.HasSuffix(body, []byte("0")) // see row.outcome
		}
	case kindCommandComplete, kindEmptyQuery:
		out = s.completed(body, out)
	case kindError:
		problem := parseError(body)
		e, ok := problem.(*Error)
		if !ok || len(e.Code) != 5 || s.asking || outdated(e) {
			return out, false, problem
		}
		if err = s.fail(e); s.open {
			out, s.open = appendSync(out), false
		}
	case kindReady:
		switch {
		case s.repeats:
			s.next, s.bound, s.repeats = 0, false, false
			return s.Begin(out), false, nil
		case s.next == 0 && !s.asking:
			s.asking, s.pipeline = true, pipeline{}
			return appendSync(s.pipeline.execute(out, &s.Statements.position, 0, []Arg{{Value: []byte(s.Outbox)}})), false, nil
		case s.Err == nil:
			s.pipeline.succeeded()
		}
		return out, true, nil
	default:
		err = unexpected(kind)
	}
	return out, false, err
}

const (
	divisionByZero = "22012"
	readOnly       = "25006"
)

// setupFaults are the classes of errors that concern all writes until somebody repairs the database.
var setupFaults = []string{
	"0A",       // not supported
	"0L", "0P", // grantors and roles
	"26",       // a prepared statement is missing
	"3D", "3F", // a database or schema is missing
	"42", // syntax, rights, or a missing object
	"HV", // a foreign table
}

// ofValue reports whether an error concerns only the write that has caused it. Functions may raise any code, so this is true for all
// errors that are not known to be outages or faults of the setup. Such writes are set aside and can be sent again, whereas a write
// that is repeated holds up all later ones.
func (s *Stores) ofValue(e *Error) bool {
	class := e.Code[:2]
	switch {
	case e.OfRow:
		return true
	case e.raised || !s.bound && e.parameter: // some types report a wrong text as an internal error, or as one of syntax
		return class == "XX" || !origin.IsOutage(verdict(e))
	case e.Code == "42601": // the syntax of a value, such as a tsvector, unless it has a place in a statement
		return !e.placed
	}
	return !origin.IsOutage(verdict(e)) && !slices.Contains(setupFaults, class)
}

// fail notes why the server has rolled the transaction back. It returns an error if the connection has to end.
func (s *Stores) fail(e *Error) error {
	at := s.next - s.firstWrite() // the write; a constraint may be checked after the last one
	switch {
	case s.next == 0 && e.Code == divisionByZero: // see movePosition
		s.Err = origin.Elsewhere{}
	case at < 0 && e.Code == divisionByZero: // see sameLayout
		return errChanged
	case s.idle >= 0 && e.Code == divisionByZero && at == len(s.Writes): // see completed
		s.Refused, s.Err = s.idle, refuse("the statement set has changed no row")
	case at < 0 || !s.ofValue(e):
		s.Err, s.ReadOnly = e, e.Code == readOnly
		if s.ReadOnly || !origin.IsOutage(verdict(e)) {
			s.Err = s.unwritable(e)
		}
		s.next = -1 // no reason to ask for the position
	case at >= len(s.Writes):
		s.Err = origin.Refused{Reason: e.Message}
	case s.deletes(at) && s.Writes[at].Expects == nil && !s.bound && unfit(e) && len(s.needless) < mostNeedless:
		s.repeats, s.needless = true, append(s.needless, at)
	default:
		s.Refused, s.Err = at, s.refusal(e, at)
	}
	return nil
}

// unwritable explains a fault of the setup.
func (s *Stores) unwritable(e *Error) origin.Unwritable {
	reason := e.Message
	switch {
	case e.Code == readOnly:
		reason += "; if the URL has several hosts, add target_session_attrs=read-write"
	case s.next == 0:
		reason = "cannot use the table duva_position: " + reason + needs(e, "the rights SELECT, INSERT and UPDATE on the table duva_position")
	case s.Statements.own:
		reason += needs(e, "the rights for the statements set and del")
	default:
		reason += needs(e, "the rights SELECT, INSERT, UPDATE and DELETE on the table "+s.Statements.table.name)
	}
	return origin.Unwritable{Reason: reason}
}

// refusal explains why the server has refused a write.
func (s *Stores) refusal(e *Error, at int) error {
	t := &s.Statements.table
	if s.misfit != nil && at == s.last {
		return s.misfit
	}
	if refusal := t.marked(e); refusal != nil {
		return refusal
	}
	if _, after, ok := strings.Cut(e.Message, identityMark); ok {
		number, _, _ := strings.Cut(after, ":")
		if i, err := strconv.Atoi(number); err == nil && 0 <= i && i < len(t.fields) {
			return t.unchangeable(&t.fields[i])
		}
	}
	if e.Code == divisionByZero && !s.Statements.own && !e.within {
		return refuse("the value has another primary key than the key, or the key has another form than the column")
	}
	return origin.Refused{Reason: e.Message}
}

// position reads the answer to the question for the position. The transaction may have been stored before.
func (s *Stores) position(body []byte) error {
	row, err := parseRow(nil, body)
	if err != nil || len(row) != 1 {
		return unexpected(kindDataRow)
	}
	last, err := strconv.ParseUint(string(row[0]), 10, 64)
	if err != nil {
		return err
	}
	if s.Err = (origin.Elsewhere{Last: last}); last == s.To {
		s.Err = nil
		for i := range s.Writes { // the answers to the first attempt are lost
			s.Writes[i].Differs = s.Writes[i].Differs || s.Statements.hashes() && !s.deletes(i)
		}
	}
	return nil
}
