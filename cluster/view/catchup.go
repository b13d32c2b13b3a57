package view

// catchUpFields returns the fields of INFO replication that show the progress of a catch-up.
func (v *View) catchUpFields() [][2]string {
	c := &v.CatchUp
	return pairs("catch_up_shards", c.Shards, "catch_up_entries", c.Entries,
		"catch_up_snapshot_received_bytes", c.Received, "catch_up_snapshot_bytes", c.Bytes,
		"catch_up_stalled_seconds", int(c.Stalled.Seconds()))
}
