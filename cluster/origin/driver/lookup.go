package driver

import (
	"bytes"
	"slices"
	"time"

	"duva/config"
)

// A lookup runs a dependency's query to find the keys that changed rows affect. It holds up the whole feed, so if one
// batch's lookup exceeds these limits, all of the origin's keys are invalidated instead.
const (
	MaxResults    = 10_000
	LookupTimeout = time.Second
)

// These limits keep one Source.Lookup within the socket buffers, so a driver can send all its rows before reading.
const (
	maxLookupRows  = 64
	maxLookupBytes = 8 << 10 // a single row may exceed this
)

// lookUp runs d's query for the changed rows, and returns the wildcard values of each affected key. The result all is
// true if any key may be affected. To detect a slow query early, lookUp passes one row to the first Source.Lookup and
// then doubles the number, up to maxLookupRows.
func (r *reporter) lookUp(d *config.Dependency, rows [][][]byte) (wildcards [][][]byte, all bool, err error) {
	defer r.origin.lookups.Add(1)
	deadline := time.Now().Add(LookupTimeout)
	rows = distinct(rows)
	for limit := 1; len(rows) > 0; limit = min(2*limit, maxLookupRows) {
		if len(rows) > MaxResults || time.Now().After(deadline) {
			return nil, true, nil
		}
		n := rowsThatFit(rows[:min(limit, len(rows))])
		found, all, err := r.source.Lookup(r.origin, d, rows[:n])
		if all || err != nil || len(wildcards)+len(found) > MaxResults {
			return nil, true, err
		}
		wildcards, rows = append(wildcards, found...), rows[n:]
	}
	return distinct(wildcards), false, nil
}

// rowsThatFit returns how many leading rows fit in maxLookupBytes, but at least 1.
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

// distinct sorts rows and removes duplicates.
func distinct(rows [][][]byte) [][][]byte {
	compare := func(a, b [][]byte) int { return slices.CompareFunc(a, b, compareValues) }
	slices.SortFunc(rows, compare)
	return slices.CompactFunc(rows, func(a, b [][]byte) bool { return compare(a, b) == 0 })
}

// compareValues is like bytes.Compare, but sorts NULL (nil) before the empty string.
func compareValues(a, b []byte) int {
	switch {
	case a == nil && b != nil:
		return -1
	case a != nil && b == nil:
		return 1
	}
	return bytes.Compare(a, b)
}
