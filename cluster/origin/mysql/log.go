package mysql

import (
	"cmp"
	"errors"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"duva/cluster/origin/driver"
	"duva/cluster/origin/driver/changes"
	"duva/cluster/origin/mysql/binlog"
	"duva/cluster/origin/mysql/binlogcheck"
)

// maxMarks limits the barrier tokens (see driver.Source.Mark) that wait for the stream to catch up. Beyond it, the
// barriers fail.
const maxMarks = 1 << 16

var errFarBehind = errors.New("the binlog arrives too slowly")

// logSource is the driver.Source for the binlog. The stream uses a separate connection from the monitor.
type logSource struct {
	*monitor
	version uint64 // highest Status.Version of any origin
	origins map[*driver.Origin]inspection

	stream *stream
	tables atomic.Pointer[binlog.Tables] // set by Inspect, used by Read
	audits audits

	mu    sync.Mutex
	marks []mark
	// special holds the queued commits that Visible treats specially, by ID. The value is the XID for an XA commit that
	// may have changed rows, and "" for a migration. The capacity of changes.Queue limits its size.
	special map[uint64]string
}

// mark is a barrier token that Read returns once the stream reaches position.
type mark struct {
	token    string
	position uint64
}

// inspection is the latest result of Inspect for an origin.
type inspection struct {
	binlogcheck.Description
	version uint64
	until   time.Time // when the result expires
}

// Read implements driver.Source.
func (s *logSource) Read() (commits []changes.Commit, more bool, err error) {
	transactions, more, err := s.stream.read(s.tables.Load)
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, t := range transactions {
		if t.Doubt || t.XID != "" && (t.All != 0 || t.Version != 0) {
			s.special[t.ID] = t.XID
		}
		commits = append(commits, s.audits.note(t))
	}
	for ; len(s.marks) > 0 && s.marks[0].position <= s.stream.position; s.marks = s.marks[1:] {
		commits = append(commits, changes.Commit{Token: s.marks[0].token, End: s.stream.position})
	}
	return commits, more, err
}

// Mark implements driver.Source. It doesn't need to write anything, because every commit is in the binlog before it is
// acknowledged.
func (s *logSource) Mark(token string) (refused, err error) {
	end, err := s.end()
	if err = cmp.Or(err, s.checkRole()); err != nil {
		return nil, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.marks) == maxMarks {
		s.marks = nil
		return errFarBehind, nil
	}
	s.marks = append(s.marks, mark{token, end.position})
	s.stream.interrupt()
	return nil, nil
}

// Visible implements driver.Source. A server may report an XA COMMIT as done before the storage engine has applied it,
// so such a commit must also have left the list of prepared transactions.
func (s *logSource) Visible() (func(id uint64) bool, error) {
	sees, err := s.auditedSnapshot()
	if err != nil {
		return nil, err
	}
	var branches []uint64
	s.mu.Lock()
	for id, xid := range s.special {
		if xid != "" {
			branches = append(branches, id)
		}
	}
	s.mu.Unlock()
	var prepared []string
	if branches != nil {
		prepared, err = s.preparedXIDs()
	}
	return func(id uint64) bool {
		s.mu.Lock()
		defer s.mu.Unlock()
		xid, special := s.special[id]
		if !sees(id) || xid != "" && (!slices.Contains(branches, id) || slices.Contains(prepared, xid)) {
			return false
		}
		if special && xid == "" {
			s.expireInspections()
		}
		delete(s.special, id)
		return true
	}, err
}

func (s *logSource) expireInspections() {
	for o, i := range s.origins {
		i.until = time.Time{}
		s.origins[o] = i
	}
}

// Inspect implements driver.Source. Migrations appear in the binlog, so a successful result is cached until the next
// migration. It still expires after 5 to 10 seconds, because a session may have turned off its binary logging.
func (s *logSource) Inspect(o *driver.Origin) (driver.Status, error) {
	const validity = 5 * time.Second
	i := s.origins[o]
	if i.Err != nil || time.Now().After(i.until) {
		before := i
		i.Description, i.until = s.inspect(o), time.Now().Add(validity+rand.N(validity))
		if i.version == 0 || i.Fingerprint != before.Fingerprint || before.Err != nil && i.Err == nil {
			s.version++
			i.version = s.version
			o.SetSpelling(i.Spelling)
		}
		s.origins[o] = i
		s.tables.Store(s.watches())
	}
	return driver.Status{Version: i.version, Err: i.Err}, s.broken
}

// watches returns the tables and columns that the origins watch, for the decoder.
func (s *logSource) watches() *binlog.Tables {
	all := &binlog.Tables{Version: s.version, Watches: map[binlog.Name][]binlog.Watch{}}
	for _, i := range s.origins {
		for name, watches := range i.Watches {
			all.Watches[name] = append(all.Watches[name], watches...)
		}
	}
	return all
}

// Guard implements driver.Source. The server retains nothing for a binlog reader, so Guard only checks that the binlog
// can still be followed.
func (s *logSource) Guard() error {
	server, err := s.Ask.DescribeServer()
	if err = cmp.Or(err, server.Check(), s.checkRole()); err == nil {
		_, err = s.end()
	}
	return err
}

// Flushed implements driver.Source.
func (s *logSource) Flushed() (uint64, error) {
	end, err := s.end()
	return end.position, err
}

// Horizon implements driver.Source. Replicas are not supported: an origin whose loads reach another server gets a
// Status.Err.
func (s *logSource) Horizon(*driver.Origin) (uint64, error) { return 0, nil }
