package view

// catchUpFields returns the INFO replication fields that show this node's progress in catching up.
func (v *View) catchUpFields() [][2]string {
	c := &v.CatchUp
	return pairs("catch_up_shards", c.Shards, "catch_up_entries", c.Entries,
		"catch_up_snapshot_received_bytes", c.Received, "catch_up_snapshot_bytes", c.Bytes,
		"catch_up_stalled_seconds", int(c.Stalled.Seconds()))
}
