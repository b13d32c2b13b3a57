package importer

import (
	"maps"
	"strconv"
	"strings"

	"duva/cache"
	"duva/cache/module"
	"duva/cache/vectorset"
	"duva/persist/rdb"
)

// Redis sends its replicas nothing for a VADD that updates an existing element: neither the vector nor the attributes.
// Such a call only shows in the command statistics, which don't say what it changed. So a Plan tracks which of the
// source's keys are vector sets, and FINISH copies them all again if the source has run a VADD that isn't in the
// stream.

// VectorWrites is a reading of the source's count of VADD calls.
type VectorWrites struct {
	calls int64 // including failed ones, which at worst cause an unnecessary copy

	// Two counts are comparable only if these are equal too. A restart, a failover or CONFIG RESETSTAT changes them.
	runID, lastReset string
	fullSyncs        int64
}

// ParseVectorWrites reads the source's reply to INFO server stats commandstats.
func ParseVectorWrites(info string) VectorWrites {
	facts := Facts(strings.ToLower(info))
	fullSyncs, _ := strconv.ParseInt(facts["sync_full"], 10, 64)
	return VectorWrites{
		calls: Calls(facts, "vadd"), runID: facts["run_id"], lastReset: facts["cmdstat_config|resetstat"],
		fullSyncs: fullSyncs,
	}
}

// Calls returns the number of calls of a command in the fields of INFO commandstats.
func Calls(facts map[string]string, command string) int64 {
	calls, _, _ := strings.Cut(strings.TrimPrefix(facts["cmdstat_"+command], "calls="), ",")
	n, _ := strconv.ParseInt(calls, 10, 64) // a command that was never called has no line
	return n
}

// vectorSets describes the vector sets of a Redis source, as of the last command that the Plan has seen.
type vectorSets struct {
	// bytes estimates the size of each set. It may also list a key that is no longer a vector set, such as one whose
	// last element was removed, which at worst causes an unnecessary copy. It is nil unless sets are tracked.
	bytes map[Key]int

	streamed int64        // the number of VADD commands in the stream
	unsent   VectorWrites // the calls that were missing from the stream before the sets were last copied
}

// TrackVectorSets prepares for RecopyVectorSets. The caller takes the reading before it requests the dump, and then
// passes the dump's sets to AddVectorSet.
func (p *Plan) TrackVectorSets(before VectorWrites) {
	before.fullSyncs++ // the import's own
	p.vectors = vectorSets{bytes: map[Key]int{}, unsent: before}
}

// AddVectorSet records that a key is a vector set, and has grown by some bytes.
func (p *Plan) AddVectorSet(key Key, bytes int) { p.vectors.bytes[key] += bytes }

// HasVectorSets reports whether the source has vector sets whose updates may be missing from the stream.
func (p *Plan) HasVectorSets() bool { return len(p.vectors.bytes) > 0 }

// RecopyVectorSets sets all vector sets aside, unless the source has not updated any since they were last copied. The
// Plan must have seen the stream up to the time of the reading. The comparison is exact if the source has run no writes
// since then. Otherwise a later call makes up for any update that this one overlooks.
func (p *Plan) RecopyVectorSets(now VectorWrites) error {
	v := &p.vectors
	if now.calls -= v.streamed; now == v.unsent {
		return nil
	}
	v.unsent = now
	for key := range v.bytes {
		if err := p.putAside(key, untilRecopied); err != nil {
			return err
		}
	}
	return nil
}

// maxFetchBytes limits the vector sets in one request, because the source buffers all the replies.
const maxFetchBytes = 16 << 20

// FitInRequest returns how many of the first keys may be fetched with one request. That is always at least one.
func (p *Plan) FitInRequest(keys []Key) int {
	total := 0
	for i, key := range keys {
		if total += p.vectors.bytes[key]; total > maxFetchBytes {
			return max(i, 1)
		}
	}
	return len(keys)
}

// noteVectorSets follows the vector sets through a command in the stream.
func (p *Plan) noteVectorSets(cmd *cache.Command, args [][]byte) {
	sets := p.vectors.bytes
	switch {
	case sets == nil:
	case cmd.Name == "vadd":
		p.vectors.streamed++
		fallthrough
	case cmd.Has(cache.TakesPayload) && rdb.PayloadTypeName(args[3]) == vectorset.Type.Name:
		bytes := 0
		for _, arg := range args[2:] {
			bytes += len(arg)
		}
		p.AddVectorSet(Key{p.db, string(args[1])}, bytes)
	case len(sets) == 0:
	case cmd.Has(cache.Flushes):
		maps.DeleteFunc(sets, func(k Key, _ int) bool { return cmd.Empties(k.DB, p.db) })
	case cmd.Has(cache.Swaps):
		p.vectors.swap(number(args[1]), number(args[2]))
	case cmd.Has(cache.Transfers):
		keys := p.places(p.db, cmd, args)
		from, to := Key{keys[0].db, string(keys[0].name)}, Key{keys[1].db, string(keys[1].name)}
		bytes, isSet := sets[from]
		if delete(sets, to); !cmd.Has(cache.KeepsSource) {
			delete(sets, from)
		}
		if isSet {
			sets[to] = bytes
		}
	case overwrites(cmd, args):
		for _, k := range p.places(p.db, cmd, args) {
			delete(sets, Key{k.db, string(k.name)})
		}
	}
}

func (v *vectorSets) swap(a, b int) {
	swapped := make(map[Key]int, len(v.bytes))
	for key, bytes := range v.bytes {
		if key.DB == a || key.DB == b {
			key.DB = a + b - key.DB
		}
		swapped[key] = bytes
	}
	v.bytes = swapped
}

// isVectorSet reports whether the entries of a map, of which last is the head, are those of a vector set.
func isVectorSet(last *rdb.Element) bool {
	_, tag := last.MapKey()
	return len(tag) > 0 && module.MapNumber(tag[0]) == module.VectorSetNumber
}
