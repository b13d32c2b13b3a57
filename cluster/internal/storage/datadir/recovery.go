package datadir

// The files that help --recover.
const (
	Applying       = "applying"
	DroppedIndexes = "dropped-indexes"
)

// TimeField is a field before the keys of a snapshot or backup, with the Unix milliseconds at which it began.
// Snapshots have it since 0.5.0.
const TimeField = "duva-time"
