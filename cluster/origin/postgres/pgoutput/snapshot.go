package pgoutput

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Snapshot records which transactions had ended at some moment. Like the stream, it keeps only the low 32 bits of each
// ID.
type Snapshot struct {
	next    uint32 // xmax: this transaction and all later ones had not ended
	running []uint32
}

// ParseSnapshot reads the result of pg_current_snapshot, such as 10:20:10,14.
func ParseSnapshot(text string) (Snapshot, error) {
	var ids []uint32
	for field := range strings.FieldsFuncSeq(text, func(r rune) bool { return r == ':' || r == ',' }) {
		id, err := strconv.ParseUint(field, 10, 64)
		if err != nil {
			return Snapshot{}, fmt.Errorf("read a snapshot: %w", err)
		}
		ids = append(ids, uint32(id))
	}
	if len(ids) < 2 {
		return Snapshot{}, fmt.Errorf("the server sent the malformed snapshot %.50q", text)
	}
	return Snapshot{next: ids[1], running: ids[2:]}, nil
}

// Sees reports whether a committed transaction is visible. IDs wrap around, but the server keeps those in use within
// half of the range.
func (s Snapshot) Sees(id uint64) bool {
	return int32(uint32(id)-s.next) < 0 && !slices.Contains(s.running, uint32(id))
}
