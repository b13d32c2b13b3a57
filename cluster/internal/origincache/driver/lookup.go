package driver

import (
	"bytes"
	"slices"
	"time"

	"duva/config"
)

// The changes of all lines of a feed wait for the query of a dependency. Beyond these limits for one batch, all keys of
// its line count as changed instead.
const (
	MaxResults    = 10_000
	LookupTimeout = time.Second
)

// The rows of one Source.Lookup fit into the buffers of a socket, so a driver can send them all before it reads.
const (
	maxLookupRows  = 64
	maxLookupBytes = 8 << 10 // unless there is only one row
)

// lookUp returns the stars that the query of a dependency finds for some changed rows. all means that there may be
// others. The calls of Source.Lookup begin with one row and double, so that a slow query shows early.
func (r *reporter) lookUp(d *config.Dependency, rows [][][]byte) (stars [][][]byte, all bool, err error) {
	defer r.origin.lookups.Add(1)
	deadline := time.Now().Add(LookupTimeout)
	rows = distinct(rows)
	for limit := 1; len(rows) > 0; limit = min(2*limit, maxLookupRows) {
		if len(rows) > MaxResults || time.Now().After(deadline) {
			return nil, true, nil
		}
		n := rowsThatFit(rows[:min(limit, len(rows))])
		found, all, err := r.source.Lookup(r.origin, d, rows[:n])
		if all || err != nil || len(stars)+len(found) > MaxResults {
			return nil, true, err
		}
		stars, rows = append(stars, found...), rows[n:]
	}
	return distinct(stars), false, nil
}

// fitting returns how many of the first rows have lookupBytes at most, or 1.
func rowsThatFit(rows [][][]byte) int {
	size := 0
	for i, row := range rows {
		for _, value := range row {
			size += len(value)
		}
		if size > maxLookupBytes {
			return max(i, 1)
		}
	}
	return len(rows)
}

// distinct sorts rows, and removes repeated ones.
func distinct(rows [][][]byte) [][][]byte {
	compare := func(a, b [][]byte) int { return slices.CompareFunc(a, b, compareValues) }
	slices.SortFunc(rows, compare)
	return slices.CompactFunc(rows, func(a, b [][]byte) bool { return compare(a, b) == 0 })
}

// compareValues is bytes.Compare, except that NULL comes before the empty text.
func compareValues(a, b []byte) int {
	switch {
	case a == nil && b != nil:
		return -1
	case a != nil && b == nil:
		return 1
	}
	return bytes.Compare(a, b)
}
