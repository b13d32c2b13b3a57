package mysql

import (
	"bytes"
	"net"
	"strings"
	"testing"
	"time"

	"duva/cluster/netio/outbound"
	"duva/cluster/origin/driver"
	"duva/cluster/origin/mysql/mywire"
)

// answer is the reply of a scripted server to a statement. The zero value is OK.
type answer struct {
	row      []string // the only one, with short texts
	warnings byte
	code     uint16 // of an error
	early    bool   // the error comes when the statement is prepared
	lost     bool   // the connection ends instead
}

func oneRow(values ...string) answer { return answer{row: values} }

// answers maps a part of a statement to its answer. At most one part may fit a statement.
type answers map[string]answer

// scripted is a socket whose server answers at once. A read fails if no answer is left.
type scripted struct {
	net.Conn
	answers  answers
	prepared []string // by their ids; "": closed
	out      bytes.Buffer
}

// scriptedConn returns a connection after its login. The caller may change the answers later.
func scriptedConn(t *testing.T, a answers) *conn {
	a["UTC_TIMESTAMP"] = oneRow("2030-01-01 00:00:00")
	c := &conn{
		Conn:  outbound.NewConn(t.Context(), &scripted{answers: a}),
		limit: mywire.MaxPacketBytes, allowed: mywire.MaxPacketBytes,
		statements: map[string]*mywire.Statement{}, described: map[*driver.Origin]*describedOrigin{},
	}
	c.replies.Next = c.packet
	return c
}

func (*scripted) SetDeadline(time.Time) error     { return nil }
func (*scripted) SetReadDeadline(time.Time) error { return nil }
func (s *scripted) Read(p []byte) (int, error)    { return s.out.Read(p) }

func (s *scripted) Write(p []byte) (int, error) {
	const query, prepare, execute, closeStatement = 0x03, 0x16, 0x17, 0x19
	for rest := p; len(rest) > 0; {
		command, _, used, _ := mywire.Scan(rest, mywire.MaxPacketBytes)
		switch rest = rest[used:]; command[0] {
		case query:
			s.reply(string(command[1:]), nil)
		case prepare:
			if s.answerTo(string(command[1:])).early {
				s.reply(string(command[1:]), nil)
				continue
			}
			parameters := bytes.Count(command, []byte("?"))
			s.send(0, byte(len(s.prepared)), 0, 0, 0, 0, 0, byte(parameters), 0)
			s.define(parameters)
			s.prepared = append(s.prepared, string(command[1:]))
		case execute:
			s.reply(s.prepared[command[1]], []byte{0, 0}) // no NULLs
		case closeStatement:
			s.prepared[command[1]] = ""
		}
	}
	return len(p), nil
}

func (s *scripted) send(payload ...byte) { s.out.Write(mywire.AppendPacket(nil, 0, payload)) }

// define sends the definitions of some columns of text.
func (s *scripted) define(columns int) {
	for range columns {
		s.send(make([]byte, 17)...)
	}
	s.send(0xfe, 0, 0)
}

func (s *scripted) answerTo(sql string) (a answer) {
	for part := range s.answers {
		if strings.Contains(sql, part) {
			a = s.answers[part]
		}
	}
	return a
}

// reply answers a statement. A row begins with head.
func (s *scripted) reply(sql string, head []byte) {
	switch a := s.answerTo(sql); {
	case a.lost:
	case a.code != 0 || sql == "":
		s.send(0xff, byte(a.code), byte(a.code>>8))
	case a.row == nil:
		s.send(0, 1, 0, 0, 0, 0, 0) // one affected row
	default:
		s.send(byte(len(a.row)))
		s.define(len(a.row))
		for _, value := range a.row {
			head = append(append(head, byte(len(value))), value...)
		}
		s.send(head...)
		s.send(0xfe, a.warnings, 0)
	}
}
