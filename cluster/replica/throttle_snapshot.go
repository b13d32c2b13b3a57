package replica

// A bulk load can make the log too long before the snapshot that shortens it is complete. That snapshot takes the
// longer the more data there is, so writes do not stop for it. They trickle, in proportion to its progress. They stop
// only if the disk is short of room, or if the log nears twice its budget.

// trickleDivisor is the number of bytes that a snapshot must write or read back for each byte of writes. So the log
// grows by a quarter of the snapshots at most.
const trickleDivisor = 8

// setRoom takes an allowance, and divides the bytes that it adds among the groups whose writes wait.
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
			g.trickle = min(g.trickle, 0) + earned/waiting
		}
	}
}
