package replicatest

import (
	"strings"

	"duva/persist/vfs"
)

// may reports whether a disk operation may fail in this way now. Only failures that the groups can survive are allowed.
//
// A replica treats bytes from a wrong sector like a flipped bit, as damage, and an unreadable snapshot as well. Both
// cost the replica. Only writes of snapshots may reach a wrong sector, because snapshots are read back before they
// count. A misdirected flush followed by a crash would be two faults at once, which look like one torn flush.
func (d *weather) may(kind vfs.Kind, what, name string) bool {
	n, snapshot := d.n, strings.HasPrefix(name, "snap/")
	switch {
	case kind == vfs.Misdirect && what == "write":
		if n.host == nil || !snapshot {
			return false
		}
		n.w.sometimes("write gone astray")
	case kind == vfs.Misdirect || what == "read" && snapshot:
		if n.host == nil || !n.w.canLose(n) {
			return false
		}
		n.diskFails()
		d.rotten, n.w.rotted = true, n
		if kind == vfs.Misdirect {
			n.w.sometimes("read gone astray")
		}
	}
	return true
}
