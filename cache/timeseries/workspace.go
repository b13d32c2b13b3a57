package timeseries

import (
	"sync"

	"duva/cache/module"
)

// workspace is the working memory of a command. Nothing in it outlives the command.
type workspace struct {
	editor
	scanner Scanner
	rows    Rows

	repair  bucketRepair
	rules   rules    // a copy of a source's rules
	updates []update // pending changes to destinations
	names   []byte   // their keys
}

var workspaces = sync.Pool{New: func() any { return new(workspace) }}

func newWorkspace() *workspace { return workspaces.Get().(*workspace) }

// release allows another command to reuse the workspace, unless it has grown large.
func (w *workspace) release() {
	const mostBytes = 2 << 20
	if 16*cap(w.rows.Values)+cap(w.rules)+cap(w.names) <= mostBytes {
		workspaces.Put(w)
	}
}

// writer is a command that changes samples. Most appends need no workspace, so it gets one on demand.
type writer struct {
	*module.MapCall
	memory *workspace

	// A command with many samples for one sealed block encodes that block only once.
	defers  bool            // put may leave a changed block in the workspace
	pending module.MapValue // the series of that block, or nil
}

func (w *writer) workspace() *workspace {
	if w.memory == nil {
		w.memory = newWorkspace()
		w.memory.work = 0
	}
	return w.memory
}

// finish reports the command's work, and releases its workspace.
func (w *writer) finish() {
	if m := w.memory; m != nil {
		work := m.work
		m.release()
		w.Pause(work)
	}
}
