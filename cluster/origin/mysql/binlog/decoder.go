package binlog

import (
	"cmp"
	"encoding/hex"
	"errors"
	"fmt"
	"hash/crc32"
	"math"
	"strings"

	"duva/cluster/origin/driver/changes"
	"duva/persist/binreader"
)

// Event types. Those from 160 on are MariaDB's.
const (
	query, stop, rotate, format, xid, tableMap  = 2, 3, 4, 15, 16, 19
	insertID, randomSeed, userVariable          = 5, 13, 14
	writeRows1, updateRows1, deleteRows1        = 23, 24, 25
	heartbeat1, ignorable, rowsQuery            = 27, 28, 29
	writeRows2, updateRows2, deleteRows2        = 30, 31, 32
	gtid, anonymous, earlierGTIDs, viewChange   = 33, 34, 35, 37
	xaPrepare, partialRows, compressed          = 38, 39, 40
	heartbeat2, taggedGTID                      = 41, 42
	annotation, checkpoint, mariaGTID, gtidList = 160, 161, 162, 163
	encryption, zippedQuery                     = 164, 165
	zippedWrite, zippedUpdate, zippedDelete     = 166, 167, 168
)

const (
	headerBytes = 19
	allOrigins  = ^changes.OriginSet(0)

	// Limits on the prepared XA transactions whose changes we remember. Committing one that we don't remember
	// invalidates all keys.
	maxPrepared      = 1024
	maxPreparedBytes = 64 << 10 // binlog size of one transaction

	// A statement-logged transaction that is larger than this in the binlog invalidates all keys.
	maxStatementBytes = 64 << 10
)

// ErrNoGTID means that MySQL logs no GTIDs, so we can't tell when a commit becomes visible.
var ErrNoGTID = errors.New("the binlog has no GTIDs: set gtid_mode and enforce_gtid_consistency to ON, see ORIGIN SQL")

// Transaction is a decoded commit. With MySQL, its ID is derived from the GTID; see Executed.Has. With MariaDB, its ID
// is its End.
type Transaction struct {
	changes.Commit
	XID string // set for an XA COMMIT, as X'global',X'branch',format

	// Statements holds the writes that were logged as SQL instead of rows. The caller must work out what they changed.
	Statements []Statement
}

// Statement is logged SQL, with its session's default schema.
type Statement struct{ Schema, SQL string }

// Distrust replaces the statements, if there are any, with an invalidation of all keys.
func (t *Transaction) Distrust() {
	if t.Statements != nil {
		t.All, t.Statements = allOrigins, nil
	}
}

// Decoder decodes the events that the server sends in reply to Dump.
type Decoder struct {
	position  uint64
	described bool // a format description event has arrived
	checksums bool
	open      *openTransaction // nil between transactions
	prepared  map[string]changes.Commit
}

type openTransaction struct {
	Transaction
	start          uint64
	multiStatement bool   // the transaction continues after its first statement
	branch         string // the XID from its XA END
	mapped         map[uint64]*mappedTable
}

// NewDecoder returns a decoder for a stream that starts at position.
func NewDecoder(position uint64) *Decoder {
	return &Decoder{position: position, prepared: map[string]changes.Commit{}}
}

// Decode decodes the next event, or the first part of a large one. The result's End is 0 while a transaction is still
// open, and for a heartbeat or rotate event.
func (d *Decoder) Decode(event []byte, tables *Tables) (Transaction, error) {
	if len(event) < headerBytes+crc32.Size && (d.checksums || len(event) < headerBytes) {
		return Transaction{}, fmt.Errorf("an event of the binlog has only %d bytes", len(event))
	}
	kind, size, end := event[4], binreader.LittleEndian(event[9:13]), binreader.LittleEndian(event[13:17])
	whole := size == uint64(len(event))
	switch {
	case kind == heartbeat1 || kind == heartbeat2:
		return Transaction{}, nil
	case kind == rotate:
		return Transaction{}, d.rotate(event)
	case kind == format:
		d.described, d.checksums = true, event[len(event)-crc32.Size-1] == 1
	case whole && d.checksums:
		event = event[:len(event)-crc32.Size]
	}
	// The server resends format and encryption events from the start of the file, so ignore their positions.
	if end != 0 && kind != format && kind != encryption {
		if err := d.advance(d.position&^math.MaxUint32 | end); err != nil {
			return Transaction{}, err
		}
	}
	if kind == anonymous {
		return Transaction{}, ErrNoGTID
	}
	f := &fields{binreader.At(event[headerBytes:])}
	t := d.step(kind, f, whole, tables)
	if f.Bad {
		return Transaction{}, fmt.Errorf("the event of kind %d that ends at %d in the binlog is damaged", kind, end)
	}
	if d.open == nil {
		t.End = d.position
	}
	return t, nil
}

func (d *Decoder) advance(position uint64) error {
	if position < d.position {
		return errors.New("the binlog was reset, or one of its files has more than 4 GB")
	}
	d.position = position
	return nil
}

// rotate moves to the next file. It does nothing until the stream's first format description has arrived.
//
// A rotate event may precede the format description that says whether the event has a checksum, so rotate can't rely on
// d.checksums. Instead, it strips the event's last four bytes if they are a valid checksum.
func (d *Decoder) rotate(event []byte) error {
	if !d.described {
		return nil
	}
	if n := len(event) - crc32.Size; uint64(crc32.ChecksumIEEE(event[:n])) == binreader.LittleEndian(event[n:]) {
		event = event[:n]
	}
	position, err := Position(string(event[min(len(event), headerBytes+8):]), "0")
	return cmp.Or(err, d.advance(position))
}

// step handles one event, and returns the transaction that it ends, if any.
func (d *Decoder) step(kind byte, f *fields, whole bool, tables *Tables) (ended Transaction) {
	switch kind {
	case format, stop, ignorable, rowsQuery, earlierGTIDs, viewChange, annotation, checkpoint, gtidList, encryption:
	case gtid, taggedGTID, mariaGTID:
		d.begin(kind, f)
	default:
		t := d.open
		if t == nil {
			ended.All = allOrigins // an unexpected event between transactions, such as an incident
		} else if d.extend(kind, f, whole, tables) {
			t.ID, d.open = cmp.Or(t.ID, d.position), nil
			ended = t.Transaction
		}
	}
	return ended
}

// begin opens a transaction. If we missed the end of the previous one, the new one inherits its changes.
func (d *Decoder) begin(kind byte, f *fields) {
	t := &openTransaction{start: d.position, mapped: map[uint64]*mappedTable{}}
	if d.open != nil {
		d.open.Distrust()
		t.Commit = d.open.Commit
	}
	d.open = t
	switch kind {
	case gtid:
		f.Take(1) // flags
		t.ID = gtidBase(hex.EncodeToString(f.Take(16)), "") + f.Little(8)
	case taggedGTID:
		t.ID = taggedID(f)
	case mariaGTID:
		const standalone = 1
		f.Take(12) // sequence number and domain
		t.multiStatement = f.Little(1)&standalone == 0
	}
}

// taggedID decodes a tagged GTID, in which each field is preceded by its index.
func taggedID(f *fields) uint64 {
	for range 6 { // version, size, last required index, index, flags, index
		f.varint()
	}
	var uuid [16]byte
	for i := range uuid {
		uuid[i] = byte(f.varint())
	}
	f.varint()
	number := f.varint() >> 1 // drop the sign bit
	f.varint()
	return gtidBase(hex.EncodeToString(uuid[:]), string(f.Take(f.varint()))) + number
}

// extend adds an event to the open transaction, and reports whether it is the last one.
func (d *Decoder) extend(kind byte, f *fields, whole bool, tables *Tables) (last bool) {
	t := d.open
	switch kind {
	case xid:
		return true
	case xaPrepare:
		if onePhase := f.Little(1) != 0; !onePhase {
			d.prepare()
		}
		return true
	case insertID, randomSeed, userVariable: // values for the next statement
	case tableMap:
		t.mapTable(f, tables)
	case writeRows1, updateRows1, deleteRows1, writeRows2, updateRows2, deleteRows2, partialRows:
		t.addRows(kind, f, whole)
	case zippedWrite, zippedUpdate, zippedDelete:
		t.addRows(kind, f, false)
	case query, zippedQuery, compressed:
		if kind == query && whole {
			return d.statement(f, tables)
		}
		t.All, t.Doubt = allOrigins, kind != compressed
		return !t.multiStatement
	default:
		t.All = allOrigins
	}
	return false
}

// prepare sets the changes of the open transaction aside until its XA COMMIT.
func (d *Decoder) prepare() {
	t := d.open
	t.Distrust()
	if t.branch == "" || len(d.prepared) == maxPrepared {
		clear(d.prepared)
	}
	delete(d.prepared, t.branch)
	if len(t.Changes) == 0 || d.position-t.start <= maxPreparedBytes {
		d.prepared[t.branch] = t.Commit
	}
	t.Commit = changes.Commit{}
}

// statement adds a query event to the open transaction, and reports whether it is the last one.
func (d *Decoder) statement(f *fields, tables *Tables) (last bool) {
	f.Take(8) // thread ID and execution time
	length := f.Little(1)
	f.Take(2)           // error code
	f.Take(f.Little(2)) // session settings
	schema := f.name(length)
	t, sql := d.open, string(f.Rest)
	begins := func(words string) bool { return strings.HasPrefix(sql, words) }
	lastWord := sql[strings.LastIndexByte(sql, ' ')+1:]
	switch {
	case sql == "COMMIT" || sql == "ROLLBACK":
		return true
	case sql == "BEGIN" || begins("XA START "):
		t.multiStatement = true
	case begins("SAVEPOINT ") || begins("ROLLBACK TO "):
	case begins("XA END "):
		t.branch = lastWord
	case begins("XA COMMIT "):
		prepared, known := d.prepared[lastWord]
		if !known || prepared.Version != tables.Version || t.All != 0 || t.Changes != nil {
			prepared.All = allOrigins
		}
		prepared.ID = t.ID
		t.Transaction = Transaction{prepared, lastWord, t.Statements}
		fallthrough
	case begins("XA ROLLBACK "):
		delete(d.prepared, lastWord)
		return true
	case !t.multiStatement || begins("CREATE TABLE "):
		t.All, t.Doubt = t.All|tables.namedIn(schema, sql), true
	default:
		t.Statements = append(t.Statements, Statement{schema, sql})
		if d.position-t.start > maxStatementBytes {
			t.Distrust()
		}
	}
	return !t.multiStatement
}
