package pgoutput

import (
	"encoding/binary"
	"fmt"

	"duva/cluster/origin/pgwire"
)

// Options are the settings for the login of a stream. With them, the server drops the slot of a client that freezes
// during or before the stream, and a slot whose creation waits too long for open transactions.
const Options = "-c wal_sender_timeout=10s -c idle_session_timeout=10s -c lock_timeout=30s"

// Prefix is that of the logical messages that carry tokens.
const Prefix = "duva"

// Kinds of messages of the connection.
const (
	kindQuery           = 'Q'
	kindReady           = 'Z'
	kindError           = 'E'
	kindNotice          = 'N'
	kindParameterStatus = 'S'
	kindCopyBoth        = 'W'
	kindCopyData        = 'd'
)

// Start is the pgwire.Talk that creates a temporary slot and starts its stream. The creation waits for all transactions
// that have written, so each commit is either visible afterwards or in the stream.
type Start struct {
	Slot, Publication string // of small letters, digits and underscores
}

// Begin implements pgwire.Talk.
func (s Start) Begin(out []byte) []byte {
	const create = "CREATE_REPLICATION_SLOT %s TEMPORARY LOGICAL pgoutput NOEXPORT_SNAPSHOT\x00"
	return appendMessage(out, kindQuery, fmt.Appendf(nil, create, s.Slot))
}

// Receive implements pgwire.Talk.
func (s Start) Receive(kind byte, body, out []byte) (answer []byte, done bool, err error) {
	const start = "START_REPLICATION SLOT %s LOGICAL 0/0 " +
		"(proto_version '1', publication_names '%s', messages 'true')\x00"
	switch kind {
	case kindError:
		_, _, _, err = pgwire.Scan(appendMessage(nil, kind, body))
	case kindReady:
		out = appendMessage(out, kindQuery, fmt.Appendf(nil, start, s.Slot, s.Publication))
	}
	return out, kind == kindCopyBoth, err
}

// AppendConfirmation appends the message that the log before a position is no longer needed. It asks for a reply.
// unixMicros is the present time.
func AppendConfirmation(out []byte, position uint64, unixMicros int64) []byte {
	const epochMicros = 946_684_800_000_000 // PostgreSQL counts from the year 2000
	body := []byte{'r'}
	for range 3 { // written, flushed, applied
		body = binary.BigEndian.AppendUint64(body, position)
	}
	body = binary.BigEndian.AppendUint64(body, uint64(unixMicros-epochMicros))
	return appendMessage(out, kindCopyData, append(body, 1))
}

func appendMessage(out []byte, kind byte, body []byte) []byte {
	return append(binary.BigEndian.AppendUint32(append(out, kind), uint32(4+len(body))), body...)
}
