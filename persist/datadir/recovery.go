package datadir

// Files that --recover uses.
const (
	Applying       = "applying"
	DroppedIndexes = "dropped-indexes"
)

// TimeField is an RDB auxiliary field that holds the time at which a snapshot or backup began, in Unix milliseconds.
// Snapshots have included it since 0.5.0.
const TimeField = "duva-time"
