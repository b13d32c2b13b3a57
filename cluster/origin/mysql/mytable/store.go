package mytable

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"time"

	"duva/cluster/origin"
	"duva/cluster/origin/mysql/mywire"
)

// The table duva_position holds the sequence number of the last stored write from each outbox (a queue of writes for
// the origin; see origin.Outbox). A transaction advances it together with its writes, and stores nothing if the number
// is not the expected one. That guards against a transaction that is sent twice, or late by a former leader.
const (
	createPositions = "CREATE TABLE IF NOT EXISTS duva_position " +
		"(outbox varbinary(255) PRIMARY KEY, seq bigint NOT NULL) ENGINE = InnoDB"
	// INSERT IGNORE would take a shared lock, and two stores could then deadlock in readPosition.
	beginPosition = "INSERT INTO duva_position (outbox, seq) VALUES ($1, 0) ON DUPLICATE KEY UPDATE seq = seq"
	readPosition  = "SELECT seq FROM duva_position WHERE outbox = $1 FOR UPDATE"
	movePosition  = "UPDATE duva_position SET seq = $2 WHERE outbox = $1"
)

// We turn off autocommit instead of using BEGIN. A deadlock ends the transaction, and with autocommit on, the rest of
// the pipeline would then be committed statement by statement. The timeouts make the server release the locks of a
// frozen node.
const (
	enterTransactions = "SET autocommit = 0, wait_timeout = %d, innodb_lock_wait_timeout = %[1]d"
	leaveTransactions = "SET autocommit = 1, wait_timeout = DEFAULT"
)

// maxAttempts limits how often a store is tried when its INSERT collides with another writer's. After that, the write
// is refused.
const maxAttempts = 3

// Store writes a batch in one transaction; see origin.Origin.
type Store struct {
	*Mapping
	Session  Session
	Outbox   string
	From, To uint64
	Writes   []origin.Write
	Now      time.Time // the server's time

	Refused int // after an error, the index of the write that caused it, or -1

	differing map[string]bool          // keys whose rows may differ from the written value
	stored    map[string]mywire.Result // the last result of Get, by key
	queued    []step                   // at most three per write
}

// step is a request on behalf of one write, and the handler for its result.
type step struct {
	write   int
	request Request
	use     func(write int, result mywire.Result) error
}

// Run runs the transaction. If failure is set, nothing was stored. If err is set, the outcome is unknown, and the
// session is unusable.
func (s *Store) Run() (failure, err error) {
	if s.Refused = -1; s.table != "" {
		if failure = s.checkTable(); failure != nil {
			return failure, nil
		}
	}
	for range maxAttempts {
		s.Refused, s.differing, s.stored = -1, map[string]bool{}, map[string]mywire.Result{}
		if _, err = s.Session.one(fmt.Sprintf(enterTransactions, s.settings.Timeout/time.Second+2)); err != nil {
			return nil, err
		}
		end := "COMMIT" // never pipelined with the writes: a failed statement doesn't abort the transaction
		if failure = s.transact(); failure != nil {
			end = "ROLLBACK"
		}
		if _, err = s.Session.one(end); err == nil {
			_, err = s.Session.one(leaveTransactions)
		}
		if err != nil || !mywire.HasCode(failure, duplicateEntry) {
			break
		}
	}
	if failure == nil && err == nil {
		s.returnRows()
	}
	return failure, err
}

func (s *Store) checkTable() error {
	if s.engine != "InnoDB" {
		return misconfigured("writes need transactions: run ALTER TABLE " + s.table + " ENGINE = InnoDB")
	}
	// Without its key columns, a row of only NULLs would be an empty hash, which counts as a missing key.
	for _, name := range namesOf(s.wildcards) {
		if s.settings.Columns != nil && !slices.Contains(s.settings.Columns, name) {
			return misconfigured("writes need the primary key in the option columns: add " + name)
		}
	}
	return nil
}

// transact runs the statements before the COMMIT.
func (s *Store) transact() error {
	last, err := s.lockPosition()
	if mywire.HasCode(err, noSuchTable) {
		if _, err = s.Session.one(createPositions); err == nil {
			last, err = s.lockPosition()
		}
	}
	switch {
	case mywire.HasCode(err, tableDenied): // the server doesn't tell such a user if the table exists
		return misconfigured(fmt.Sprintf(
			"%v; run %s, and GRANT SELECT, INSERT, UPDATE ON duva_position to the user", err, createPositions))
	case err != nil:
		return err
	case last == s.From:
		if _, err = s.Session.one(movePosition, []byte(s.Outbox), strconv.AppendUint(nil, s.To, 10)); err == nil {
			err = s.writeAll()
		}
	case last == s.To: // an earlier attempt succeeded, but its reply was lost
		for i := range s.Writes {
			s.differing[string(s.Writes[i].Name)] = s.hashes()
		}
	default:
		return origin.Elsewhere{Last: last}
	}
	return err
}

// lockPosition locks the outbox's row, and returns the sequence number of its last write.
func (s *Store) lockPosition() (uint64, error) {
	args := [][]byte{[]byte(s.Outbox)}
	requests := []Request{{SQL: beginPosition, Args: args}, {SQL: readPosition, Args: args}}
	if s.From > 0 {
		requests = requests[1:]
	}
	results, err := s.Session(requests...)
	if err != nil || len(results[len(results)-1].Rows) == 0 {
		return 0, err
	}
	return strconv.ParseUint(string(results[len(results)-1].Rows[0][0]), 10, 64)
}

// writeAll stores the writes. Consecutive writes to different keys share round trips.
func (s *Store) writeAll() error {
	write := s.writeRows
	if s.table == "" {
		write = s.writeWithUserSQL
	}
	var group []int
	keys := map[string]bool{}
	for i := range s.Writes {
		switch w := &s.Writes[i]; {
		case !s.MayExist(w.Stars) && deletes(w):
			continue
		case !s.MayExist(w.Stars):
			return s.blame(i, errOtherKey)
		case keys[string(w.Name)] && s.table != "":
			if err := write(group); err != nil {
				return err
			}
			group, keys = nil, map[string]bool{}
		}
		group, keys[string(s.Writes[i].Name)] = append(group, i), true
	}
	if err := write(group); err != nil {
		return err
	}
	return s.flush()
}

func (s *Store) blame(write int, err error) error {
	s.Refused = write
	return err
}

// queue queues a request for each write in group, skipping those with empty SQL.
func (s *Store) queue(group []int, request func(i int) Request, use func(i int, result mywire.Result) error) {
	for _, i := range group {
		if r := request(i); r.SQL != "" {
			s.queued = append(s.queued, step{i, r, use})
		}
	}
}

// flush runs the queued requests as one pipeline.
func (s *Store) flush() error {
	steps, requests := s.queued, make([]Request, len(s.queued))
	s.queued = nil
	for n := range steps {
		requests[n] = steps[n].request
	}
	results, err := s.Session(requests...)
	for n, result := range results {
		if err := steps[n].use(steps[n].write, result); err != nil {
			return s.blame(steps[n].write, err)
		}
	}
	if err != nil {
		return s.blame(steps[len(results)].write, err)
	}
	return nil
}

// writeRows locks the rows of a group of writes to distinct keys. It then queues the statements that update the rows
// and read them back, which are sent along with the next group's locks.
func (s *Store) writeRows(group []int) error {
	changes := map[int]*change{}
	lock := func(i int) Request { return Request{SQL: s.get + " FOR UPDATE", Args: s.Writes[i].Stars} }
	s.queue(group, lock, func(i int, result mywire.Result) error {
		old, err := s.rowOf(result, s.Writes[i].Stars, s.Now)
		if err == nil {
			changes[i], err = s.changeOf(&s.Writes[i], old, s.Now)
		}
		return err
	})
	if err := s.flush(); err != nil {
		return err
	}
	s.queue(group, func(i int) Request { return changes[i].request() }, func(_ int, result mywire.Result) error {
		if result.Affected > 1 {
			return refuse("the key fits several rows of the table " + s.table)
		}
		return nil
	})
	s.queue(group, lock, func(i int, result mywire.Result) error {
		w := &s.Writes[i]
		stored, err := s.rowOf(result, w.Stars, s.Now)
		if err != nil || stored.values == nil && changes[i].inserts() {
			return cmp.Or(err, errOtherKey)
		}
		if s.stored[string(w.Name)] = result; changes[i].differs(stored) {
			s.differing[string(w.Name)] = true
		}
		return nil
	})
	return nil
}

// writeWithUserSQL runs the user's set and del statements. It checks their warnings, because MariaDB's DELETE only
// warns when it coerces a key such as "42x" to 42.
func (s *Store) writeWithUserSQL(group []int) error {
	var requests []Request
	for _, i := range group {
		requests = append(requests, s.userRequest(i), showWarnings)
	}
	results, err := s.Session(requests...)
	for _, i := range group {
		if len(results) < 2 {
			return s.blame(i, err)
		}
		result, w := results[0], &s.Writes[i]
		if err := s.checkWarnings(result, results[1], w.Stars, true); err != nil {
			return s.blame(i, err)
		}
		if result.Affected == 0 && result.Columns == nil && !deletes(w) {
			return s.blame(i, refuse("the statement set has changed no row"))
		}
		results = results[2:]
	}
	return nil
}

// userRequest returns the user's set or del statement for write i. It passes a hash as a JSON object, because the
// server has no arrays.
func (s *Store) userRequest(i int) Request {
	w := &s.Writes[i]
	if deletes(w) {
		return Request{SQL: s.settings.Del, Args: w.Stars}
	}
	value := append([]byte{}, w.Value...)
	if w.Fields != nil || w.Emptied() {
		var columns []mywire.Column
		var values [][]byte
		for pair := range slices.Chunk(w.Fields, 2) {
			columns = append(columns, mywire.Column{Name: string(pair[0])})
			values = append(values, append([]byte{}, pair[1]...))
		}
		value = appendObject(nil, columns, values)
	}
	var deadline []byte
	if !w.Keep && w.TTL != 0 {
		deadline = deadlineOf(w, s.Now)
	}
	return Request{SQL: s.settings.Set, Args: append(slices.Clip(w.Stars), value, deadline)}
}

// returnRows sets each write's Differs and Row after the commit. The writes remain stored even if their rows can't be
// read.
func (s *Store) returnRows() {
	var unread []int
	for i, w := range s.Writes {
		key := string(w.Name)
		s.differing[key] = s.differing[key] || w.Differs
		if _, read := s.stored[key]; s.differing[key] && !read && s.MayExist(w.Stars) {
			unread = append(unread, i)
		}
	}
	s.queue(unread, func(i int) Request { return s.Get(s.Writes[i].Stars) }, func(i int, r mywire.Result) error {
		s.stored[string(s.Writes[i].Name)] = r
		return nil
	})
	_ = s.flush()
	for i := range s.Writes {
		w := &s.Writes[i]
		result, read := s.stored[string(w.Name)]
		if w.Differs = s.differing[string(w.Name)]; w.Differs && read {
			if found, err := s.Found(result, w.Stars, s.Now); err == nil {
				w.Row = &found
			}
		}
	}
}
