package postgres

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"hash/crc32"
	"net"
	"sync/atomic"
	"time"

	"duva/cluster/internal/origincache/driver"
	"duva/cluster/internal/origincache/driver/changes"
	"duva/cluster/internal/origincache/driver/postgres/catalog"
	"duva/cluster/internal/origincache/driver/postgres/pgtrigger"
	"duva/cluster/internal/origincache/driver/postgres/querytree"
	"duva/cluster/internal/outbound"
	"duva/cluster/origin"
	"duva/cluster/origin/pgwire"
)

const (
	// syncChannel carries the tokens of barriers. Notices of all channels arrive in the order of their commits.
	syncChannel = pgwire.Channel + "_sync"

	// lineChannel carries "(" and then ")", each with the CRC of a pattern, if any key of that line may have changed.
	// An empty notice between them concerns no other line.
	originChannel = pgwire.Channel + "_line"
)

// noticeSource is the driver.Source for LISTEN. The notices come from triggers, or from the application.
//
// It has a single connection. Read takes all input, and passes the answers to the monitor's statements on.
type noticeSource struct {
	*monitor
	fingerprint string                   // see catalog.Fingerprint
	watchers    atomic.Pointer[watchers] // from Inspect to Read

	// The following belong to Read.
	socket   *outbound.Conn
	answers  net.Conn // to the monitor
	origins  []*driver.Origin
	patterns []origin.Pattern // of the lines
	parts    map[string]bool  // the notices of pgtrigger.PartChannel so far
	enclosed bool             // between two notices on lineChannel
	stamps   changes.Stamps
}

// sharedSocket is a connection that writes to a socket, and reads from a pipe that the reader of the socket fills.
type sharedSocket struct {
	net.Conn // the pipe
	socket   net.Conn
}

func (s sharedSocket) Write(b []byte) (int, error) {
	_ = s.socket.SetWriteDeadline(time.Now().Add(outbound.ConnectTime))
	return s.socket.Write(b)
}

// followTriggers follows the lines of a feed with LISTEN.
func (c *conn) followTriggers(f *driver.Feed, primary *driver.Primary) error {
	if err := c.tryNotices(); err != nil {
		return err
	}
	for _, sql := range []string{
		monitorSettings, "LISTEN " + originChannel, "LISTEN " + syncChannel, "LISTEN " + pgwire.Channel,
		"LISTEN " + pgtrigger.Channel, "LISTEN " + pgtrigger.PartChannel,
	} {
		if err := c.run(pgwire.Run(sql), time.Now().Add(outbound.ConnectTime)); err != nil {
			return err
		}
	}
	if err := c.Until(time.Time{}); err != nil { // Guard finds a dead connection
		return err
	}
	answers, pipe := net.Pipe()
	asker := *c
	asker.Conn = outbound.NewConn(c.Running, sharedSocket{pipe, c.Conn})
	defer asker.Conn.Close()
	s := &noticeSource{
		monitor: newMonitor(&asker), fingerprint: catalog.Fingerprint(nil),
		socket: c.Conn, answers: answers, origins: f.Origins,
	}
	s.watchers.Store(new(watchers)) // the first inspection of a line outdates all its keys
	for _, o := range f.Origins {
		s.patterns = append(s.patterns, origin.NewPattern(o.Settings.Pattern))
	}
	s.primary = primary
	return f.RelayFrom(primary, s)
}

// Read implements driver.Source. It never lets the reader pause, because the monitor may wait for an answer.
func (s *noticeSource) Read() (commits []changes.Commit, more bool, err error) {
	var answers []byte
	_, err = driver.ReadStream(s.socket, func(in []byte) (used int, err error) {
		const notification, warning, parameterStatus = 'A', 'N', 'S'
		for {
			kind, body, n, err := pgwire.Scan(in[used:])
			if e, ok := errors.AsType[*pgwire.Error](err); n == 0 || err != nil && (!ok || e.Fatal) {
				return used, err
			}
			switch kind {
			case notification:
				commits = s.appendNotice(commits, body)
			case parameterStatus:
			case warning:
				if querytree.IsTree(body) { // others may come while the monitor does not read
					answers = append(answers, in[used:used+n]...)
				}
			default:
				answers = append(answers, in[used:used+n]...)
			}
			used += n
		}
	})
	if err == nil && answers != nil {
		_, err = s.answers.Write(answers)
	}
	if err != nil {
		_ = s.answers.Close()
	}
	return commits, true, err
}

// appendNotice adds a notification to the last commit, or to a new one if that has a token.
func (s *noticeSource) appendNotice(commits []changes.Commit, body []byte) []changes.Commit {
	if len(commits) == 0 || commits[len(commits)-1].Token != "" {
		commits = append(commits, changes.Commit{})
	}
	commit := &commits[len(commits)-1]
	channel, text, _ := bytes.Cut(body[min(4, len(body)):], []byte{0}) // after the id of the process
	text = bytes.TrimSuffix(text, []byte{0})
	switch string(channel) {
	case syncChannel:
		commit.Token = string(text)
		s.stamps.Restart(text)
	case originChannel:
		s.enclosed = bytes.HasPrefix(text, []byte("("))
		for _, o := range s.origins {
			if string(text) == fmt.Sprintf("(%08x", crc32.ChecksumIEEE([]byte(o.Settings.Pattern))) {
				commit.Add(changes.Change{Origin: o.Index})
				commit.Doubt = true // so the next inspection does not report the same TRUNCATE again
			}
		}
	case pgtrigger.PartChannel:
		commit.Doubt = s.addPart(string(text)) || commit.Doubt
	case pgtrigger.Channel:
		commit.Stamp = s.stamps.Next()
		s.watchers.Load().add(commit, text)
	case pgwire.Channel:
		s.addKey(commit, bytes.Clone(text))
	}
	return commits
}

// mostParts is the number of partitions at which a noticeSource forgets them all, which costs some inspections.
const maxParts = 4096

// addPart notes a partition, and reports whether it is new.
func (s *noticeSource) addPart(oid string) bool {
	if s.parts[oid] {
		return false
	}
	if s.parts == nil || len(s.parts) == maxParts {
		s.parts = map[string]bool{}
	}
	s.parts[oid] = true
	return true
}

// addKey adds a changed key for the lines whose patterns it fits. The empty key stands for all keys.
func (s *noticeSource) addKey(commit *changes.Commit, key []byte) {
	for i, o := range s.origins {
		switch _, fits := s.patterns[i].Match(nil, key); {
		case len(key) == 0 && !s.enclosed:
			commit.Add(changes.Change{Origin: o.Index})
		case len(key) > 0 && fits:
			commit.Add(changes.Change{Origin: o.Index, Source: changes.WholeKey, Values: [][]byte{key}})
		}
	}
}

// Mark implements driver.Source.
func (s *noticeSource) Mark(token string) (refused, err error) {
	return s.mark("pg_notify($1, $2)", syncChannel, token)
}

// Flushed implements driver.Source. Notices have no positions.
func (s *noticeSource) Flushed() (uint64, error) { return 0, nil }

// Guard implements driver.Source.
func (s *noticeSource) Guard() error {
	_, err := s.query("SELECT 1")
	return err
}

// Inspect implements driver.Source.
func (s *noticeSource) Inspect(o *driver.Origin) (driver.Status, error) {
	before := s.version
	status, err := s.inspect(o, s.fingerprint, s.checkTriggers)
	if s.version != before {
		s.watchers.Store(newWatchers(s.origins, s.version))
	}
	return status, err
}

// triggerFault returns the reason why some changes of a line cause no notice, or nil.
func (m *monitor) checkTriggers(o *driver.Origin) error {
	if o.Settings.Depends != nil {
		return m.checkWatches(o)
	}
	ready, err := m.statements(o)
	if err != nil {
		return err
	}
	listen := pgwire.NewListen(ready, o.Settings.Pattern)
	err = m.run(listen)
	return cmp.Or(err, listen.Err, listen.Gap)
}
