package sketch

import (
	"encoding/binary"

	"duva/cache/module"
)

var le = binary.LittleEndian

// View gives a command fast access to the bytes of a value. Numbers are little-endian. A View is valid until the call's
// next Find, and the slices that it returns are valid until its next write or Spend.
type View struct {
	c      *module.Call
	stored module.Value
	v      module.Value // stored, or a *Draft of it

	head     []byte // the start of v, and usually all of it
	writable int    // the length of head if it may be modified, otherwise 0
	work     int    // not yet reported to Pause
}

// ViewOf returns a view of v, which need not exist.
func ViewOf(c *module.Call, v module.Value) View {
	w := View{c: c, stored: v, v: v}
	w.refresh()
	return w
}

// refresh must be called whenever the value may have moved.
func (w *View) refresh() {
	if w.head, w.writable = nil, 0; w.v.Exists() {
		w.head = w.v.At(0)
	}
}

// Len returns the length of the value.
func (w *View) Len() int { return w.v.Len() }

// Spend reports work done, and may let other calls run.
func (w *View) Spend(work int) {
	const worthReporting = 32
	if w.work += work; w.work >= worthReporting {
		w.pause()
	}
}

func (w *View) pause() {
	w.c.Pause(w.work)
	if w.work = 0; w.writable == 0 { // after a write, Pause does not yield
		w.refresh()
	}
}

// Run returns the first of the n bytes at an offset: at least one, and usually all. n must be positive.
func (w *View) Run(at, n int) []byte {
	if at+n <= len(w.head) {
		return w.head[at : at+n]
	}
	b := w.v.At(at)
	return b[:min(n, len(b))]
}

// Slice returns the n bytes at an offset, for reading. It copies them if they are in several pieces.
func (w *View) Slice(at, n int) []byte {
	if at+n > len(w.head) {
		return w.join(at, n)
	}
	return w.head[at : at+n]
}

func (w *View) join(at, n int) []byte {
	if n == 0 {
		return nil
	}
	if b := w.Run(at, n); len(b) == n {
		return b
	}
	b := make([]byte, n)
	module.ReadAt(w.v, b, at)
	return b
}

// Uint32 returns the number at an offset.
func (w *View) Uint32(at int) uint32 { return le.Uint32(w.Slice(at, 4)) }

// Write overwrites the bytes at an offset.
func (w *View) Write(at int, p []byte) {
	if w.writable == 0 {
		w.editHead()
	}
	if at+len(p) <= w.writable {
		copy(w.head[at:], p)
		return
	}
	module.WriteAt(w.v, p, at)
	w.editHead()
}

func (w *View) editHead() {
	w.head = w.v.Edit(0)
	w.writable = len(w.head)
}

// PutUint32 overwrites the number at an offset.
func (w *View) PutUint32(at int, n uint32) {
	if at+4 <= w.writable {
		le.PutUint32(w.head[at:], n)
		return
	}
	w.Write(at, le.AppendUint32(make([]byte, 0, 4), n))
}

// Resize pads the value with zeros or truncates it, and creates the key if necessary. Truncating starts a draft.
func (w *View) Resize(length int) {
	if length >= w.Len() {
		w.v.Extend(length)
	} else {
		w.Draft()
		d := w.v.(*Draft)
		d.b = d.b[:length:length]
	}
	w.refresh()
}

// Draft sends all further writes to a draft, which Commit stores.
func (w *View) Draft() {
	if !w.Drafted() {
		w.v = NewDraft(w.c, w.stored, w.Len())
		w.refresh()
	}
}

// Drafted reports whether writes go to a draft.
func (w *View) Drafted() bool { return w.v != w.stored }

// Commit stores the draft, if there is one. The View must not be used afterwards.
func (w *View) Commit() {
	if w.Drafted() {
		w.stored.Set(w.v.Bytes())
	}
}

// BeginRead is like Begin.
func (w *View) BeginRead(work int64) bool { return Begin(w.c, work) }

// BeginWrite is like BeginRead, for a command that writes and then calls Commit. It starts a draft if that is worth it.
func (w *View) BeginWrite(work int64) bool {
	if work <= LongWork || !WorthDraft(w.Len(), work) {
		return true
	}
	if !Begin(w.c, work) {
		return false
	}
	w.Draft()
	return true
}
