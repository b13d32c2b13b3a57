package replicacmd

import (
	"slices"
	"strconv"

	"duva/resp"
)

// Sink receives the commands from all of a keyspace's shard actors, which call it concurrently.
type Sink interface {
	// Append copies a sequence of complete commands and transactions, which starts and ends in database 0.
	Append(commands []byte)
	// UseDatabase records that a command uses database db.
	UseDatabase(db int)
	// UseModules records that the next commands write an array, or a value for which Redis needs a module.
	UseModules()
	// UseExtendedStreams records a stream write that needs Redis 8.8, such as XNACK or XADD IDMP, and reports whether
	// it may be sent to the replicas.
	UseExtendedStreams() bool
	// UseFieldTTLs records that a hash field is getting a TTL, and reports whether the command needs guardedExpiry.
	UseFieldTTLs() (guarded bool)
	// ForgetKeys records that the replicas will delete all keys, so earlier writes no longer matter.
	ForgetKeys()
	// ServesRedis reports whether Redis or Valkey may read the next commands. Otherwise only Duva's IMPORT does.
	ServesRedis() bool

	// ResyncRedis makes Redis and Valkey replicas start a full sync, because only Duva can run the next commands.
	ResyncRedis()
}

const (
	multi = "*1\r\n$5\r\nMULTI\r\n"
	exec  = "*1\r\n$4\r\nEXEC\r\n"

	flushBytes = 32 << 10  // a Writer flushes at the end of the unit that reaches this length
	keptBytes  = 256 << 10 // a larger buffer is dropped after use
)

// Writer collects commands in units. A unit holds the effects of one client command, script or transaction. If it has
// several commands, it is wrapped in MULTI and EXEC.
type Writer struct {
	Sink Sink
	DB   int // the database for the next commands

	buf      []byte
	selected int  // the database that is selected at the end of buf
	unit     int  // offset of the open unit in buf
	commands int  // number of commands in the open unit
	emptied  bool // the open unit contains FLUSHALL
}

// Mark is a position in the open unit.
type Mark struct{ length, selected, commands int }

// Mark returns the current position.
func (w *Writer) Mark() Mark { return Mark{len(w.buf), w.selected, w.commands} }

// Truncate drops the commands written since m.
func (w *Writer) Truncate(m Mark) {
	w.buf, w.selected, w.commands = w.buf[:m.length], m.selected, m.commands
}

// Command writes a complete command.
func (w *Writer) Command(args [][]byte) {
	w.next()
	w.buf = resp.AppendCommand(w.buf, args...)
}

// Emptied records that the last command deletes all keys.
func (w *Writer) Emptied() { w.emptied = true }

// Begin writes a command's name. The caller must then write args arguments.
func (w *Writer) Begin(name string, args int) *Writer {
	w.next()
	w.buf = resp.AppendArray(w.buf, 1+args)
	return w.Word(name)
}

// Word writes an argument.
func (w *Writer) Word(arg string) *Writer {
	w.buf = resp.AppendBulkString(w.buf, arg)
	return w
}

// Bytes writes some arguments.
func (w *Writer) Bytes(args ...[]byte) *Writer {
	for _, arg := range args {
		w.buf = resp.AppendBulk(w.buf, arg)
	}
	return w
}

// Int writes a number as an argument.
func (w *Writer) Int(n int64) *Writer {
	var digits [20]byte
	w.buf = resp.AppendBulk(w.buf, strconv.AppendInt(digits[:0], n, 10))
	return w
}

func (w *Writer) next() {
	w.commands++
	if w.DB != w.selected {
		w.Sink.UseDatabase(w.DB)
		w.selectDatabase(w.DB)
	}
}

func (w *Writer) selectDatabase(db int) {
	w.buf, w.selected = resp.AppendArray(w.buf, 2), db
	w.Word("SELECT").Int(int64(db))
}

// EndUnit ends the open unit, and begins the next one.
func (w *Writer) EndUnit() {
	w.seal()
	if len(w.buf) >= flushBytes {
		w.Flush()
	}
}

func (w *Writer) seal() {
	if w.commands > 1 {
		w.buf = append(slices.Insert(w.buf, w.unit, []byte(multi)...), exec...)
	} else if w.emptied { // a FLUSHALL inside MULTI doesn't count, because a replica may discard it
		w.Sink.ForgetKeys()
		w.Sink.UseDatabase(w.selected)
	}
	w.unit, w.commands, w.emptied = len(w.buf), 0, false
}

// Flush ends the open unit, and passes all commands to the sink.
func (w *Writer) Flush() {
	if len(w.buf) == 0 {
		return
	}
	w.seal()
	if w.selected != 0 {
		w.selectDatabase(0)
	}
	w.Sink.Append(w.buf)
	w.buf, w.unit = w.buf[:0], 0
	if cap(w.buf) > keptBytes {
		w.buf = nil
	}
}
