package replica

// A bulk load can make the log too long before the snapshot that shortens it is complete. That snapshot takes the
// longer the more data there is, so clients would time out if all writes stopped for it. Instead the writes are
// throttled in proportion to its progress. They stop only if the disk is short of room, or if the log nears twice its
// budget.

// snapshotBytesPerWrite is the number of bytes that a snapshot must write or read back for each byte of writes. So the
// log grows by a quarter of the snapshots at most.
const snapshotBytesPerWrite = 8

// setRoom takes an allowance. While the log is too long, snapshotBytesPerWrite bytes of snapshot progress allow one
// byte of writes. setRoom divides that credit among the groups whose writes wait.
func (d *driver) setRoom(a allowance) {
	earned := a.earned - d.room.earned
	if d.room = a; earned <= 0 {
		return
	}
	waiting := int64(0)
	for _, g := range d.asking {
		if len(g.waiting) > 0 {
			waiting++
		}
	}
	for _, g := range d.asking {
		if len(g.waiting) > 0 {
			g.snapshotCredit = min(g.snapshotCredit, 0) + earned/waiting
		}
	}
}
