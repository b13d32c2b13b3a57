package pgoutput

import (
	"encoding/binary"
	"fmt"

	"duva/cluster/origin/postgres/pgwire"
)

// Options are the session settings for a stream. They make the server drop the slot if the client freezes before or
// during streaming, or if creating the slot waits too long for open transactions.
const Options = "-c wal_sender_timeout=10s -c idle_session_timeout=10s -c lock_timeout=30s"

// Prefix marks the logical messages that carry barrier tokens; see driver.Source.Mark.
const Prefix = "duva"

// Protocol message types.
const (
	kindQuery           = 'Q'
	kindReady           = 'Z'
	kindError           = 'E'
	kindNotice          = 'N'
	kindParameterStatus = 'S'
	kindCopyBoth        = 'W'
	kindCopyData        = 'd'
)

// Start is the pgwire.Talk that creates a temporary slot and starts its stream. Creating the slot waits for all open
// write transactions, so every commit is either visible afterwards or in the stream.
type Start struct {
	Slot, Publication string // only lowercase letters, digits and underscores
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

// AppendConfirmation appends a standby status update, which releases the WAL before position and requests a reply.
// unixMicros is the current time.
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
