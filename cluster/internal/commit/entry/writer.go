package entry

import (
	"bytes"
	"encoding/binary"
	"slices"
	"strconv"

	"duva/cache"
	"duva/cache/script"
	"duva/cluster/internal/bufpool/bulk"
	"duva/cluster/internal/level"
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

// Writer encodes the entries of one log, one after another. Its zero value is ready.
//
// The caller first measures the calls, because an entry has a limit and a long one must not be copied to grow. Then it writes them in the
// same order:
//
//	length, extra := w.Measure(c)
//	w.List(c)
//	w.Start(now, id, terms, nil, length+extra)
//	w.Call(c)
//	data := w.Finish()
type Writer struct {
	// Make returns an empty slice with room for an entry. If it is nil, each entry gets new memory.
	Make func(n int) []byte

	// Timing is that of the next entry, from level.Timing on. Finish clears it.
	Timing Timing

	// Bound and Spare are those of all writes in the next entry, from level.Budget on. Finish clears them.
	Bound, Spare cache.Mebibytes

	// Past is that of the next entry, from level.Pasts on, or nil. Finish clears it.
	Past []byte

	// Known are the texts that the next entry may name by digest. If it is nil, all texts are in their calls.
	Known *Texts
	listing

	data    []byte
	terms   Terms
	db      int             // of the last call
	bound   cache.Mebibytes // of the last call that checks it
	skipped int64           // see Skip
	scripts scriptTable

	args   [][]byte // memory for argsOf
	number [20]byte // likewise
}

// Measure returns the length of a call in the next entry, and the most that its control records may add.
func (w *Writer) Measure(c *cache.Call) (length, extra int) {
	if c.DB != 0 {
		extra = selectBytes
	}
	if c.Cmd.Handler != nil {
		length, extra = w.measureText(c), extra+len(checkpoint)
	}
	if c.Bound != 0 && checksBound(c) {
		extra += boundBytes
	}
	if c.Rehearsal != nil {
		length += len(appendRehearsal(nil, c.Rehearsal))
	}
	return length + resp.CommandLen(w.argsOf(c, w.measured)), extra
}

// Start begins an entry. preamble is an encoded Preamble, or nil. size is the expected length of all further commands.
func (w *Writer) Start(at cache.Millis, id uint64, terms Terms, preamble []byte, size int) {
	level := terms.encoded()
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
	data := w.room(HeaderBytes + len(level) + len(preamble) + size)[:HeaderBytes]
	SetTime(data, at)
	binary.LittleEndian.PutUint64(data[8:], id)
	data = append(data, level...)
	if timed {
		data = w.appendTexts(w.Timing.appendTo(data))
	}
	w.data, w.terms, w.db = append(data, preamble...), terms, 0
	if w.Past != nil {
		w.data = resp.AppendCommand(w.data, pastName, w.Past)
	}
	w.bound = 0
	w.scripts.reset()
}

func (w *Writer) room(n int) []byte {
	if w.Make == nil {
		return bulk.Make(0, n)
	}
	return w.Make(n)
}

// Call adds a write. It also marks the call with the terms, so that it has the same effect here as on the replicas that read the entry.
func (w *Writer) Call(c *cache.Call) {
	w.terms.impose(c)
	if w.skipped > 0 && IsScript(c) {
		w.data = resp.AppendCommandString(w.data, skipRow.Name, strconv.FormatInt(w.skipped, 10))
		w.skipped = 0
	}
	shared := w.terms.Level >= level.Budget
	if shared {
		c.Bound, c.Spare = w.Bound, w.Spare
	}
	if c.Bound != w.bound && (shared || checksBound(c)) {
		w.bound = c.Bound
		bound := strconv.AppendInt(w.number[:0], int64(c.Bound), 10)
		if shared && w.Spare != 0 {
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

// appendCommand is resp.AppendCommand with the faster copy of package bulk for large arguments.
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

// checksBound reports whether a call below level.Budget looks at its Bound when it runs.
func checksBound(c *cache.Call) bool { return c.Cmd.StoreAt != 0 || IsScript(c) }

// Skip leaves a microsecond of the Timing to a script that runs between the writes, but is not in the entry.
func (w *Writer) Skip() { w.skipped++ }

const checkpoint = "*1\r\n$5\r\ncheck\r\n"

// Checkpoint adds a Checkpoint.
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

// Rewind adds the record that sets the log's clock back from a time, if the entry gets this index.
func (w *Writer) Rewind(from cache.Millis, index uint64) {
	w.data = resp.AppendCommandString(w.data, Rewind.Name, strconv.FormatInt(from, 10), strconv.FormatUint(index, 10))
}

// Finish returns the entry, or nil if none was started. The Writer forgets all calls that it has measured or written.
func (w *Writer) Finish() []byte {
	data := w.data
	w.data, w.Timing, w.Bound, w.Spare, w.skipped, w.Past = nil, Timing{}, 0, 0, 0, nil
	w.scripts.reset()
	w.listing.reset()
	if clear(w.args[:cap(w.args)]); cap(w.args) > keptArguments {
		w.args = nil
	}
	return data
}

// keptArguments limits the table that a Writer keeps for the next entry.
const keptArguments = 64

// argsOf returns the arguments of a call in an entry that lists some texts. They are valid until its next call.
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

// scriptNames has the names of the commands that run scripts, in lower case: see HasScript.
var scriptNames = func() map[string][]byte {
	names := map[string][]byte{}
	for i := range script.Commands {
		names[script.Commands[i].Name] = []byte(script.Commands[i].Name)
	}
	return names
}()

// scriptTable has the texts of the first scripts in an entry. Further texts are repeated in each call.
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
