package entry

import (
	"maps"
	"slices"
	"strconv"

	"duva/cache"
	"duva/resp"
)

var rehearsedRow = row("rehearsed")

// appendRehearsal appends a REHEARSED record, which holds what the next write needs from its dry run.
func appendRehearsal(data []byte, r *cache.Rehearsal) []byte {
	head := []string{rehearsedRow.Name, strconv.FormatUint(r.Seed, 10), strconv.Itoa(len(r.Origins))}
	return resp.AppendCommandString(data, slices.Concat(head, r.Origins, slices.Sorted(maps.Keys(r.Absent)))...)
}

// parseRehearsal decodes a REHEARSED record. It returns nil if the record is damaged.
func parseRehearsal(args [][]byte) *cache.Rehearsal {
	seed, err := strconv.ParseUint(string(args[1]), 10, 64)
	origins, ok := cache.ParseInt(args[2])
	args = args[3:]
	if err != nil || !ok || origins < 0 || origins > int64(len(args)) {
		return nil
	}
	r := &cache.Rehearsal{Seed: seed, Absent: map[string]bool{}}
	for _, pattern := range args[:origins] {
		r.Origins = append(r.Origins, string(pattern))
	}
	for _, key := range args[origins:] {
		r.Absent[string(key)] = true
	}
	return r
}
