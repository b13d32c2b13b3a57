package postgres

import (
	"bytes"
	"encoding/binary"
	"net"
	"strings"
	"testing"
	"time"

	"duva/cluster/netio/outbound"
	"duva/cluster/origin/postgres/pgwire"
)

// answers maps a part of a statement to its only value, or to refusedAnswer. At most one part may fit a statement.
// Other statements return no rows.
type answers map[string]string

const refusedAnswer = "ERROR"

// scripted is a socket whose server answers at once. A read fails if no answer is left.
type scripted struct {
	net.Conn
	answers  answers
	prepared map[string]string // by their names
	out      bytes.Buffer
}

// scriptedConn returns a connection after its login. The caller may change the answers later.
func scriptedConn(t *testing.T, a answers) *conn {
	return &conn{
		Conn: outbound.NewConn(t.Context(), &scripted{answers: a, prepared: map[string]string{}}),
		db:   new(database), ready: map[pgwire.Source]*prepared{},
	}
}

func (*scripted) SetDeadline(time.Time) error      { return nil }
func (*scripted) SetWriteDeadline(time.Time) error { return nil }
func (s *scripted) Read(p []byte) (int, error)     { return s.out.Read(p) }

func (s *scripted) Write(p []byte) (int, error) {
	const parse, describe, bind, sync = 'P', 'D', 'B', 'S'
	for rest := p; ; {
		kind, body, n, _ := pgwire.Scan(rest)
		if n == 0 {
			return len(p), nil
		}
		rest = rest[n:]
		switch texts := strings.Split(string(body), "\x00"); kind {
		case parse:
			s.prepared[texts[0]] = texts[1]
			s.send('1', "")
		case describe: // no parameter, and one column
			s.send('t', "\x00\x00")
			s.send('T', "\x00\x01v"+strings.Repeat("\x00", 19))
		case bind:
			s.reply(s.prepared[texts[1]])
		case sync:
			s.send('Z', "I")
		}
	}
}

func (s *scripted) send(kind byte, body string) {
	s.out.Write(append(binary.BigEndian.AppendUint32([]byte{kind}, uint32(4+len(body))), body...))
}

func (s *scripted) reply(sql string) {
	for part, value := range s.answers {
		switch {
		case !strings.Contains(sql, part):
		case value == refusedAnswer:
			s.send('E', "C42501\x00Mpermission denied\x00\x00")
			return
		default:
			s.send('D', string(binary.BigEndian.AppendUint32([]byte{0, 1}, uint32(len(value))))+value)
		}
	}
	s.send('C', "SELECT 1\x00")
}
