package entry

import (
	"bytes"
	"encoding/binary"
	"slices"
	"strconv"

	"duva/cache"
	"duva/cache/script"
	"duva/cluster/internal/bufpool/bulk"
	"duva/resp"
)

// Upper bounds for the length of control records.
const (
	TxnBytes    = 64 // MULTI with an index, and EXEC
	SkipBytes   = 32
	selectBytes = 32
	boundBytes  = 49
	pastBytes   = 32 // without its argument
)

// Writer encodes the entries of one log, one at a time. The zero value is ready to use.
//
// The caller measures the calls first, because entries have a size limit, and growing a large entry would copy it. It
// then writes them in the same order:
//
//	length, extra := w.Measure(c)
//	w.List(c)
//	w.Start(now, id, header, nil, length+extra)
//	w.Call(c)
//	data := w.Finish()
type Writer struct {
	// Make returns an empty slice with capacity for an entry of n bytes. If it is nil, each entry is newly allocated.
	Make func(n int) []byte

	// Timing becomes the next entry's TIMING record, unless it is zero. The caller must leave it zero below
	// level.Timing. Finish clears it.
	Timing Timing

	// Bound and Spare are the memory limits for all writes in the next entry (see cache.Call.Bound), from level.Budget
	// on. Finish clears them.
	Bound, Spare cache.Mebibytes

	// Past holds the next entry's causal dependencies, from level.Pasts on. It may be nil. Finish clears it.
	Past []byte

	// Known holds the scripts that the next entry may refer to by digest. If it is nil, all scripts are inlined.
	Known *Texts
	listing

	data    []byte
	header  Header
	db      int             // the database of the last call
	bound   cache.Mebibytes // the last BOUND written
	skipped int64           // see Skip
	scripts scriptTable

	args   [][]byte // scratch space for argsOf
	number [20]byte // likewise
}

// Measure returns the encoded length of c in the next entry, and an estimate of the bytes that its control records add.
func (w *Writer) Measure(c *cache.Call) (length, extra int) {
	if c.DB != 0 {
		extra = selectBytes
	}
	if c.Cmd.Handler != nil {
		length, extra = w.measureText(c), extra+len(checkpoint)
	}
	if c.Bound != 0 && (c.Cmd.StoreAt != 0 || IsScript(c)) {
		extra += boundBytes
	}
	if c.Rehearsal != nil {
		length += len(appendRehearsal(nil, c.Rehearsal))
	}
	return length + resp.CommandLen(w.argsOf(c, w.measured)), extra
}

// Start begins an entry. preamble is an encoded Preamble, or nil. size is the expected length of the remaining
// commands.
func (w *Writer) Start(at cache.Millis, id uint64, header Header, preamble []byte, size int) {
	level := header.encoded()
	if w.Bound != 0 {
		size += boundBytes
	}
	if w.Past != nil {
		size += pastBytes + len(w.Past)
	}
	timed := w.Timing != Timing{}
	if timed {
		size += timingBytes
	}
	data := w.alloc(PrefixBytes + len(level) + len(preamble) + size)[:PrefixBytes]
	SetTime(data, at)
	binary.LittleEndian.PutUint64(data[8:], id)
	data = append(data, level...)
	if timed {
		data = w.appendTexts(w.Timing.appendTo(data))
	}
	w.data, w.header, w.db = append(data, preamble...), header, 0
	if w.Past != nil {
		w.data = resp.AppendCommand(w.data, pastName, w.Past)
	}
	w.bound = 0
	w.scripts.reset()
}

func (w *Writer) alloc(n int) []byte {
	if w.Make == nil {
		return bulk.Make(0, n)
	}
	return w.Make(n)
}

// Call adds a write. It also applies the header to c, so that c has the same effect here as on the replicas that decode
// the entry.
func (w *Writer) Call(c *cache.Call) {
	w.header.applyTo(c)
	if w.skipped > 0 && IsScript(c) {
		w.data = resp.AppendCommandString(w.data, skipRow.Name, strconv.FormatInt(w.skipped, 10))
		w.skipped = 0
	}
	c.Bound, c.Spare = w.Bound, w.Spare
	if c.Bound != w.bound {
		w.bound = c.Bound
		bound := strconv.AppendInt(w.number[:0], int64(c.Bound), 10)
		if w.Spare != 0 {
			spare := strconv.AppendInt(bound[len(bound):], int64(w.Spare), 10)
			w.data = resp.AppendCommand(w.data, boundName, bound, spare)
		} else {
			w.data = resp.AppendCommand(w.data, boundName, bound)
		}
	}
	if c.DB != w.db {
		w.db = c.DB
		w.data = resp.AppendCommandString(w.data, selectRow.Name, strconv.Itoa(c.DB))
	}
	if c.Rehearsal != nil {
		w.data = appendRehearsal(w.data, c.Rehearsal)
	}
	w.data = appendCommand(w.data, w.argsOf(c, w.listed))
}

// appendCommand is like resp.AppendCommand, but copies large arguments with the faster bulk.Append.
func appendCommand(dst []byte, args [][]byte) []byte {
	if !slices.ContainsFunc(args, func(arg []byte) bool { return len(arg) >= resp.OwnedBytes }) {
		return resp.AppendCommand(dst, args...)
	}
	dst = resp.AppendArray(dst, len(args))
	for _, arg := range args {
		dst = append(strconv.AppendInt(append(dst, '$'), int64(len(arg)), 10), "\r\n"...)
		dst = append(bulk.Append(dst, arg), "\r\n"...)
	}
	return dst
}

var boundName, pastName = []byte(boundRow.Name), []byte(pastRow.Name)

// Skip accounts for a script that is not logged, such as a read-only one. Such a script still uses a microsecond of the
// Timing, so Call writes a SKIP record before the next logged script.
func (w *Writer) Skip() { w.skipped++ }

const checkpoint = "*1\r\n$5\r\ncheck\r\n"

// Checkpoint adds a CHECK record, at which the entry stops if its scripts have used too much time or memory.
func (w *Writer) Checkpoint() { w.data = append(w.data, checkpoint...) }

// BeginTxn begins a transaction. Unless index is 0, the transaction runs only if the entry has this index in the log.
func (w *Writer) BeginTxn(index uint64) {
	if index == 0 {
		w.data = resp.AppendCommandString(w.data, multiRow.Name)
		return
	}
	w.data = resp.AppendCommandString(w.data, multiRow.Name, strconv.FormatUint(index, 10))
}

// EndTxn ends a transaction.
func (w *Writer) EndTxn() { w.data = resp.AppendCommandString(w.data, execRow.Name) }

// Rewind adds a record that sets the log's clock back to the entry's time. The first argument is the clock's old value.
// The record takes effect only if the entry ends up at the given log index.
func (w *Writer) Rewind(from cache.Millis, index uint64) {
	w.data = resp.AppendCommandString(w.data, Rewind.Name, strconv.FormatInt(from, 10), strconv.FormatUint(index, 10))
}

// Finish returns the entry, or nil if none was started, and resets the Writer for the next one.
func (w *Writer) Finish() []byte {
	data := w.data
	w.data, w.Timing, w.Bound, w.Spare, w.skipped, w.Past = nil, Timing{}, 0, 0, 0, nil
	w.scripts.reset()
	w.listing.reset()
	if clear(w.args[:cap(w.args)]); cap(w.args) > maxRetainedArgs {
		w.args = nil
	}
	return data
}

// maxRetainedArgs is the largest capacity of Writer.args that is kept for the next entry.
const maxRetainedArgs = 64

// argsOf returns the arguments to log for c. texts lists the scripts that a call may refer to by their index in the
// TEXTS record. The result is valid until the next call to argsOf.
func (w *Writer) argsOf(c *cache.Call, texts []*script.Source) [][]byte {
	if s, _ := script.Of(c.Cmd); s == nil {
		return c.Args
	}
	used := len(w.firsts)
	text := w.firstOf(c, texts)
	w.args = append(w.args[:0], c.Args...)
	w.args[0], w.args[1] = scriptNames[c.Cmd.Name], text
	for i, known := range w.scripts.texts[:w.scripts.n] {
		if bytes.Equal(known, text) {
			w.args[1] = strconv.AppendInt(w.number[:0], int64(i), 10)
			w.firsts = w.firsts[:used]
			return w.args
		}
	}
	w.scripts.add(text)
	return w.args
}

// scriptNames holds the names of the script commands. They are logged in lowercase, which HasScript relies on.
var scriptNames = func() map[string][]byte {
	names := map[string][]byte{}
	for i := range script.Commands {
		names[script.Commands[i].Name] = []byte(script.Commands[i].Name)
	}
	return names
}()

// scriptTable holds the first few distinct script arguments in an entry, so that later calls can refer to them by
// number. Any others are repeated in each call.
type scriptTable struct {
	texts [16][]byte
	n     int
}

func (t *scriptTable) add(text []byte) {
	if t.n < len(t.texts) {
		t.texts[t.n] = text
		t.n++
	}
}

func (t *scriptTable) reset() {
	clear(t.texts[:t.n])
	t.n = 0
}
