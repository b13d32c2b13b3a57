package pgwire

import (
	"encoding/binary"
	"strconv"
)

const sessionQuery = `SELECT pg_backend_pid(), pg_is_in_recovery(), current_setting('transaction_read_only'),
current_database() || ' at the server started ' || (to_json(pg_postmaster_start_time() AT TIME ZONE 'UTC') #>> '{}')`

// watchClient makes the server cancel a statement whose client has disconnected, even while it waits for a lock. That
// needs PostgreSQL 14 or later, and we only set it on Linux, because version 14 rejects it elsewhere.
const watchClient = `SELECT set_config('client_connection_check_interval', '1s', false)
WHERE current_setting('client_connection_check_interval', true) = '0' AND version() LIKE '%linux%'`

// Session is the Talk (request-response exchange) that finds out what kind of server a connection has reached. It runs
// after Login. If there is no pooler in between (see Direct), it also runs watchClient.
type Session struct {
	Login *Login

	Server   string // identifies the server and the database
	Standby  bool   // the server is in recovery
	ReadOnly bool   // it rejects writes, as a standby or because of its settings

	// Direct reports whether the backend's process ID is the one announced at login. A pooler such as PgBouncer
	// announces a fake ID, because each transaction may run in a different backend.
	Direct bool

	Err error // set if the server rejects the query; the other results are then false

	watching bool // waiting for the reply to watchClient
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

// Mismatch returns why the server doesn't match kind, a target_session_attrs value, or "" if it does.
func (s *Session) Mismatch(kind string) string {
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
