package importer

import (
	"slices"

	"duva/cache"
	"duva/persist/rdb"
)

// Like a key, a hash field may expire here before a late command runs. So a Plan tracks the earliest deadline that any
// of a hash's fields has had. After that time, a command on the hash sets it aside, unless the command has the same
// effect with and without the field.

// fields returns the place under which the Plan tracks the deadlines of a key's fields.
func (k place) fields() place {
	k.hash = ^k.hash
	return k
}

// mayMissFields reports whether a command's effect depends on fields of k that may have expired here by now.
func (p *Plan) mayMissFields(cmd *cache.Command, args [][]byte, k place, now cache.Millis) bool {
	if first, ok := p.deadlines[k.db][k.fields().hash]; !ok || first > now {
		return false
	}
	// Setting fields is safe unless the command has KEEPTTL, or the key has a deadline. If all fields expired here,
	// that deadline was lost with the key.
	_, expires := p.deadlines[k.db][k.hash]
	switch cmd.Name {
	case "hdel":
		return false
	case "hset", "hmset", "hsetnx":
		return expires
	case "hsetex":
		options, _, ok := cutList(args[2:], "fields", 2)
		return expires || !ok ||
			slices.ContainsFunc(options, func(option []byte) bool { return cache.Is(option, "keepttl") })
	}
	return true
}

// noteFieldDeadlines tracks the field deadlines that a command has set or moved.
func (p *Plan) noteFieldDeadlines(cmd *cache.Command, args [][]byte, keys []place, now cache.Millis) error {
	if cmd.Has(cache.Transfers) {
		if first, ok := p.deadlines[keys[0].db][keys[0].fields().hash]; ok {
			return p.noteDeadline(keys[1].fields(), first)
		}
		return nil
	}
	deadline, ok := fieldDeadlineOf(cmd, args, now)
	if !ok {
		return nil
	}
	k := keys[0].fields()
	if first, ok := p.deadlines[k.db][k.hash]; ok {
		deadline = min(deadline, first)
	}
	return p.noteDeadline(k, deadline)
}

// fieldDeadlineOf returns a lower bound for the deadlines that a command gives to fields if it runs at now.
func fieldDeadlineOf(cmd *cache.Command, args [][]byte, now cache.Millis) (deadline cache.Millis, ok bool) {
	at, seconds, absolute := 2, cmd.Has(cache.TakesSeconds), cmd.Has(cache.TakesUnixTime)
	switch {
	case cmd.Has(cache.TakesPayload):
		return now, rdb.HasFieldDeadlines(args[3])
	case cmd.Group != "hash":
		return 0, false
	case cmd.Has(cache.TakesLifetime):
		if at = 3 + slices.IndexFunc(args[2:], func(arg []byte) bool {
			return isLifetime(arg) || cache.Is(arg, "fields")
		}); !isLifetime(args[at-1]) {
			return 0, false
		}
		seconds, absolute = isAny(args[at-1], "ex", "exat"), isAny(args[at-1], "exat", "pxat")
	case !cmd.Has(cache.TakesSeconds | cache.TakesMillis):
		return 0, false
	}
	return timeOf(args[at], seconds, absolute, now)
}
