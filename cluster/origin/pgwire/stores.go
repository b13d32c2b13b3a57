package pgwire

import (
	"fmt"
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

// keepLifetime is a deadline that leaves the column expires_at as it is: see table.set.
var keepLifetime = []byte("-infinity")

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

	next   int // the statement that the server answers next: 0 is that for the position
	asking bool

	// Deletions of keys that cannot exist, such as user:x for an int. The server has rolled the transaction back because of the last
	// one, so the transaction runs again without them if repeats is true.
	needless []int
	repeats  bool
}

// mostNeedless bounds the repetitions of a transaction, so that its time is sufficient. Further such deletions are refused.
const mostNeedless = 10

// Begin implements Talk.
func (s *Stores) Begin(out []byte) []byte {
	s.Refused = -1
	number := func(n uint64) []byte { return strconv.AppendUint(nil, n, 10) }
	out = s.Statements.move.execute(out, 0, []byte(s.Outbox), number(s.From), number(s.To))
	for i := range s.Writes {
		w := &s.Writes[i]
		if slices.Contains(s.needless, i) {
			out = s.Statements.position.execute(out, 0, []byte(s.Outbox)) // it changes nothing, and the others keep their places
			continue
		}
		if w.Delete {
			out = s.Statements.del.execute(out, 0, w.Stars...)
			continue
		}
		value := w.Value
		switch {
		case w.Fields != nil:
			value = appendArray(nil, w.Fields)
		case s.Statements.hashes():
			value = []byte("a string") // the server refuses it: see reason
		}
		var deadline []byte
		switch {
		case w.Keep && !s.Statements.own:
			deadline = keepLifetime
		case !w.Keep && w.TTL > 0:
			deadline = s.Now.Add(w.TTL).UTC().AppendFormat(nil, time.RFC3339Nano)
		}
		args := append(append(make([][]byte, 0, len(w.Stars)+2), w.Stars...), value, deadline)
		out = s.Statements.set.execute(out, 0, args...)
	}
	return appendSync(out)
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
	case kindBindComplete:
	case kindDataRow:
		if s.asking {
			err = s.position(body)
		}
	case kindCommandComplete, kindEmptyQuery:
		s.next++
	case kindError:
		problem := parseError(body)
		if s.asking || outdated(problem) {
			return out, false, problem
		}
		s.fail(problem)
	case kindReady:
		if s.repeats {
			s.next, s.repeats = 0, false
			return s.Begin(out), false, nil
		}
		if s.next == 0 && !s.asking {
			s.asking = true
			return appendSync(s.Statements.position.execute(out, 0, []byte(s.Outbox))), false, nil
		}
		return out, true, nil
	default:
		err = unexpected(kind)
	}
	return out, false, err
}

// refusals are the classes of errors that concern a single write. All others may end by themselves, or when somebody has repaired the
// database, so the writes are sent again.
const refusals = "21 " + // a query returns several rows
	"22 " + // data
	"23 " + // a constraint
	"44 " + // a view does not show the row
	"54 " + // a limit, such as the length of a key in an index
	"P0" // an error that a function has raised

// fail notes why the server has rolled the transaction back.
func (s *Stores) fail(problem error) {
	s.Err = problem
	e, ok := problem.(*Error)
	if ok && s.next == 0 && e.Code == "22012" { // see movePosition
		s.Err = origin.Elsewhere{}
		return
	}
	if !ok || s.next == 0 || len(e.Code) != 5 || !e.OfRow && !strings.Contains(refusals, e.Code[:2]) {
		if !origin.IsOutage(verdict(problem)) {
			s.Err = s.unwritable(e)
		}
		if s.next == 0 {
			s.next = -1 // no reason to ask for the position
		}
		return
	}
	if at := s.next - 1; at < len(s.Writes) && s.Writes[at].Delete && unfit(e) && len(s.needless) < mostNeedless {
		s.Err, s.repeats, s.needless = nil, true, append(s.needless, at)
		return
	}
	reason := e.Message
	if s.next <= len(s.Writes) { // a constraint may be checked after the last write
		s.Refused = s.next - 1
		if !s.Statements.own {
			reason = s.reason(e, &s.Writes[s.Refused])
		}
	}
	s.Err = origin.Refused{Reason: reason}
}

// unwritable explains a fault of the setup.
func (s *Stores) unwritable(e *Error) origin.Unwritable {
	reason := e.Message
	switch {
	case s.next == 0:
		reason = "cannot use the table duva_position: " + reason + needs(e, "the rights SELECT, INSERT and UPDATE on the table duva_position")
	case s.Statements.own:
		reason += needs(e, "the rights for the statements set and del")
	default:
		reason += needs(e, "the rights SELECT, INSERT, UPDATE and DELETE on the table "+s.Statements.table.name)
	}
	return origin.Unwritable{Reason: reason}
}

// reason explains why a table has refused a write.
func (s *Stores) reason(e *Error, w *origin.Write) string {
	if _, after, ok := strings.Cut(e.Message, noColumn); ok {
		name, _, _ := strings.Cut(after, noColumn)
		return fmt.Sprintf("the table %s has no column %.100q", s.Statements.table.name, name)
	}
	switch hashes := s.Statements.hashes(); {
	case e.Code == "22012":
		return "the value has another primary key than the key, or the key has another form than the column"
	case !w.Delete && hashes && w.Fields == nil:
		return "the keys of this line are hashes"
	case !w.Delete && !hashes && w.Fields != nil:
		return "the keys of this line are JSON objects; with the option as hash they are hashes"
	case !w.Delete && strings.HasSuffix(e.Message, " json") || !w.Delete && strings.Contains(e.Message, " populate_"):
		return "the value is no JSON object with the columns of the table " + s.Statements.table.name
	}
	return e.Message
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
	}
	return nil
}
