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

	"duva/cluster/netio/outbound"
	"duva/cluster/origin"
	"duva/cluster/origin/driver"
	"duva/cluster/origin/driver/changes"
	"duva/cluster/origin/postgres/catalog"
	"duva/cluster/origin/postgres/pgwire"
	"duva/cluster/origin/postgres/querytree"
)

const (
	// syncChannel carries barrier tokens; see driver.Source.Mark. Notifications arrive in commit order, even across
	// channels.
	syncChannel = pgwire.Channel + "_sync"

	// originChannel reports that any key of one origin may have changed. A trigger sends "(" and then ")" on it, each
	// followed by the CRC of the origin's pattern. Between the two, it sends an empty notification on pgwire.Channel
	// for older releases. That would invalidate all origins, so we ignore it there.
	originChannel = pgwire.Channel + "_line"
)

// noticeSource is the driver.Source for LISTEN/NOTIFY. The notifications come from triggers, or from the application.
//
// It shares one connection with its monitor. Read consumes all input, and passes the monitor its replies through a
// pipe.
type noticeSource struct {
	*monitor
	fingerprint string                   // see catalog.Fingerprint
	watchers    atomic.Pointer[watchers] // set by Inspect, used by Read

	// The remaining fields are owned by Read.
	socket   *outbound.Conn
	answers  net.Conn // pipe to the monitor
	origins  []*driver.Origin
	patterns []origin.Pattern // one per origin
	parts    map[string]bool  // partitions seen on pgwire.PartChannel
	enclosed bool             // between "(" and ")" on originChannel
	stamps   changes.Stamps
}

// sharedSocket is the monitor's connection. It writes to the socket, but reads from a pipe that noticeSource.Read
// fills.
type sharedSocket struct {
	net.Conn // the pipe
	socket   net.Conn
}

func (s sharedSocket) Write(b []byte) (int, error) {
	_ = s.socket.SetWriteDeadline(time.Now().Add(outbound.ConnectTime))
	return s.socket.Write(b)
}

// followTriggers follows a feed's origins with LISTEN.
func (c *conn) followTriggers(f *driver.Feed, primary *driver.Primary) error {
	if err := c.tryNotices(); err != nil {
		return err
	}
	for _, sql := range []string{
		monitorSettings, "LISTEN " + originChannel, "LISTEN " + syncChannel, "LISTEN " + pgwire.Channel,
		"LISTEN " + pgwire.WatchChannel, "LISTEN " + pgwire.PartChannel,
	} {
		if err := c.run(pgwire.Run(sql), time.Now().Add(outbound.ConnectTime)); err != nil {
			return err
		}
	}
	if err := c.Until(time.Time{}); err != nil { // no deadline: Guard detects a dead connection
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
	// No watchers are needed yet, because an origin's first inspection invalidates all its keys.
	s.watchers.Store(new(watchers))
	for _, o := range f.Origins {
		s.patterns = append(s.patterns, origin.NewPattern(o.Settings.Pattern))
	}
	s.primary = primary
	return f.RelayFrom(primary, s)
}

// Read implements driver.Source. It always returns true for "more", because the caller must not pause while the monitor
// may be waiting for a reply.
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
				if querytree.IsTree(body) { // drop other notices, which may arrive while the monitor isn't reading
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

// appendNotice adds a notification to the last commit, or to a new commit if the last one has a token.
func (s *noticeSource) appendNotice(commits []changes.Commit, body []byte) []changes.Commit {
	if len(commits) == 0 || commits[len(commits)-1].Token != "" {
		commits = append(commits, changes.Commit{})
	}
	commit := &commits[len(commits)-1]
	channel, text, _ := bytes.Cut(body[min(4, len(body)):], []byte{0}) // skip the process ID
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
				// A TRUNCATE also changes the table's fingerprint. Inspect now, so that it doesn't invalidate all keys
				// a second time later.
				commit.Doubt = true
			}
		}
	case pgwire.PartChannel:
		commit.Doubt = s.addPart(string(text)) || commit.Doubt
	case pgwire.WatchChannel:
		commit.Stamp = s.stamps.Next()
		s.watchers.Load().add(commit, text)
	case pgwire.Channel:
		s.addKey(commit, bytes.Clone(text))
	}
	return commits
}

// maxParts limits noticeSource.parts. At the limit the set is cleared, which only costs extra inspections.
const maxParts = 4096

// addPart records a partition, and reports whether it is new.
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

// addKey adds a changed key for each origin whose pattern matches it. The empty key stands for all keys of all origins,
// except as described at originChannel.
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

// Flushed implements driver.Source. Notifications have no log positions.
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

// checkTriggers returns an error if some of o's changes would send no notification.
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
