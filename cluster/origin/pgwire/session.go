package pgwire

import (
	"encoding/binary"
	"strconv"
)

const sessionQuery = `SELECT pg_backend_pid(), pg_is_in_recovery(), current_setting('transaction_read_only'),
current_database() || ' at the server started ' || (to_json(pg_postmaster_start_time() AT TIME ZONE 'UTC') #>> '{}')`

// watchClient makes the server end a statement whose client has left, even while it waits for a lock. That needs
// PostgreSQL 14, which refuses it on other systems than Linux.
const watchClient = `SELECT set_config('client_connection_check_interval', '1s', false)
WHERE current_setting('client_connection_check_interval', true) = '0' AND version() LIKE '%linux%'`

// Session asks what kind of server is behind a connection. It follows a Login. If the session is direct, it also
// asks the server to watch for the end of the connection.
type Session struct {
	Login *Login

	Server   string // differs between servers, and between their databases
	Standby  bool   // the server replays the log of another one
	ReadOnly bool   // it accepts no writes, as a standby or because of its settings

	// Direct reports whether the process that has answered is the one that the Login has named. A pooler such as PgBouncer names a
	// process that does not exist, because each transaction may run in another one.
	Direct bool

	Err error // the reason why the server does not answer the question; the other results are false then

	watching bool // the server answers watchClient
}

// Begin implements Talk.
func (s *Session) Begin(out []byte) []byte {
	return appendSync(appendRun(out, sessionQuery))
}

// Receive implements Talk.
func (s *Session) Receive(kind byte, body, out []byte) (answer []byte, done bool, err error) {
	if s.watching {
		s.watching = kind != kindReady
		return out, !s.watching, nil
	}
	switch kind {
	case kindReady:
		if s.Direct {
			s.watching = true
			return appendSync(appendRun(out, watchClient)), false, nil
		}
	case kindDataRow:
		row, err := parseRow(nil, body)
		if err != nil || len(row) != 4 {
			return out, false, unexpected(kind)
		}
		key := s.Login.key
		s.Direct = len(key) >= 4 && string(row[0]) == strconv.FormatUint(uint64(binary.BigEndian.Uint32(key)), 10)
		s.Standby, s.ReadOnly = string(row[1]) == "t", string(row[2]) == "on"
		s.Server = string(row[3])
	case kindError:
		s.Err = parseError(body)
	}
	return out, kind == kindReady, nil
}

// Lacks returns the reason why the server is not of the kind that a value of target_session_attrs names, or "".
func (s *Session) Lacks(kind string) string {
	switch {
	case kind == "" || kind == "any":
	case s.Err != nil:
		return s.Err.Error()
	case kind == "read-write" && s.ReadOnly:
		return "the server is read-only"
	case kind == "read-only" && !s.ReadOnly:
		return "the server is not read-only"
	case kind == "primary" && s.Standby:
		return "the server is a standby"
	case kind == "standby" && !s.Standby:
		return "the server is no standby"
	}
	return ""
}
