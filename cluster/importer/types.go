package importer

import (
	"bytes"
	"fmt"
	"io"
	"slices"

	"duva/cache"
	"duva/cache/timeseries"
	"duva/persist/rdb"
)

// mapsLevel is the feature level from which a cluster can store arrays, time series and vector sets.
const mapsLevel = 13

// HasNewTypes reports whether the target can store all the types of Redis 8.8.
func (to Target) HasNewTypes() bool { return to.Level == 0 || to.Level >= mapsLevel }

// lossAtLevel returns a loss if a value needs a higher feature level than the target has, and otherwise nil.
func (to Target) lossAtLevel(db int, key []byte, noun string, needed int) *rdb.Loss {
	if to.Level == 0 || needed <= to.Level {
		return nil
	}
	return &rdb.Loss{DB: db, Key: string(key), What: noun, Remedy: fmt.Sprintf(
		"it needs feature level %[1]d, and the cluster has %d: upgrade all nodes, and send CLUSTER LEVEL %[1]d",
		needed, to.Level)}
}

// lossOfItem returns a loss if the target's feature level is too low for an item in a dump, and otherwise nil.
func (to Target) lossOfItem(e *rdb.Event) *rdb.Loss {
	switch {
	case e.Module != nil:
		t, _ := cache.DataTypeNamed(e.Module.Name)
		return to.lossAtLevel(e.DB, e.Key, t.Noun, t.Level)
	case e.Type.Shape() == rdb.Map:
		return to.lossAtLevel(e.DB, e.Key, "an array, a time series or a vector set", mapsLevel)
	}
	return nil
}

// CheckPayload returns an error that wraps rdb.ErrType if the target's feature level is too low for a DUMP payload.
func (to Target) CheckPayload(payload []byte) error {
	t, _ := cache.DataTypeNamed(rdb.PayloadTypeName(payload))
	if loss := to.lossAtLevel(0, nil, t.Noun, t.Level); loss != nil {
		return loss.Refusal(false)
	}
	return nil
}

// lossOfWrite returns a loss if the target's feature level is too low for the type that a command writes, and otherwise
// nil.
func (to Target) lossOfWrite(db int, cmd *cache.Command, args [][]byte) *rdb.Loss {
	if cmd.TypeNoun() == "" {
		return nil
	}
	return to.lossAtLevel(db, args[1], cmd.TypeNoun(), cmd.Level)
}

// checkMap reads the entries of an item that is an array, a time series or a vector set. It calls lose if the item
// is the destination of a compaction rule that the target can't keep.
func (to Target) checkMap(in *rdb.Reader, e *rdb.Event, lose func(*rdb.Loss) error) error {
	if e.Type.Shape() != rdb.Map {
		return nil
	}
	var links timeseries.SourceFinder
	for {
		entry, err := in.Element()
		if err == io.EOF {
			break
		} else if err != nil {
			return err
		}
		k, name := entry.MapKey()
		links.Add(k, name, entry.Value)
	}
	if source, found := links.Source(); found && !to.KeepsRule(source, e.Key) {
		return lose(e.Lose(fmt.Sprintf("the compaction rule from %.100q to %.100q, whose keys are in different slots "+
			"(give them the same hash tag)", source, e.Key)))
	}
	return nil
}

// KeepsRule reports whether the target can have a compaction rule between two time series.
func (to Target) KeepsRule(source, destination []byte) bool {
	return !to.Cluster || to.Slot(source) == to.Slot(destination)
}

// usesClock reports whether a command is a TS.INCRBY or TS.DECRBY that takes its timestamp from the clock. Redis
// replicates it without that timestamp. name must be lowercase.
func usesClock(name string, args [][]byte) bool {
	if name != "ts.incrby" && name != "ts.decrby" || len(args) < 3 {
		return false
	}
	options := args[3:]
	at := slices.IndexFunc(options, func(arg []byte) bool { return cache.Is(arg, "timestamp") })
	return at < 0 || at+1 == len(options) || bytes.Equal(options[at+1], []byte("*"))
}

// loadsFilterHeader reports whether a command is the first CF.LOADCHUNK for a filter. Redis doesn't replicate the later
// ones, which have the contents. name must be lowercase.
func loadsFilterHeader(name string, args [][]byte) bool {
	return name == "cf.loadchunk" && len(args) == 4 && string(args[2]) == "1"
}

// CatchUp records that commands now run here within moments of running on the source.
func (p *Plan) CatchUp() { p.current = true }

// recopyIncomplete sets a command's key aside if the stream lacks a part of its effect. Once the import has caught up,
// this server's clock is close enough for TS.INCRBY, just as a Redis replica's is.
func (p *Plan) recopyIncomplete(name string, args [][]byte) error {
	switch {
	case !p.target.HasNewTypes():
	case loadsFilterHeader(name, args): // copy it last, because there is no sign of when the chunks have arrived
		return p.putAside(Key{p.db, string(args[1])}, untilCopied)
	case !p.current && usesClock(name, args):
		return p.putAside(Key{p.db, string(args[1])}, untilRecopied)
	}
	return nil
}

// omissions tracks the writes that Redis records incompletely in its append-only files.
type omissions struct {
	vectors, clocks bool
	bareFilters     map[Key]bool // cuckoo filters for which CF.LOADCHUNK has loaded only a header
}

func (o *omissions) note(db int, name string, args [][]byte) {
	o.vectors = o.vectors || name == "vadd"
	o.clocks = o.clocks || usesClock(name, args)
	if loadsFilterHeader(name, args) {
		if o.bareFilters == nil {
			o.bareFilters = map[Key]bool{}
		}
		o.bareFilters[Key{db, string(args[1])}] = true
	} else if name == "cf.loadchunk" && len(args) > 1 {
		delete(o.bareFilters, Key{db, string(args[1])})
	}
}

// Warnings describes the writes that may be missing from the files, or recorded imprecisely.
func (r *Replay) Warnings() (all []string) {
	const remedy = "; to get the exact values, send BGREWRITEAOF to the Redis that still has them"
	if r.omitted.vectors {
		all = append(all, "Redis does not log a VADD that updates an existing element, so vector sets may have "+
			"outdated vectors and attributes"+remedy)
	}
	if r.omitted.clocks {
		all = append(all, "Redis does not log the time of TS.INCRBY and TS.DECRBY, so their samples get the current "+
			"time"+remedy)
	}
	if n := len(r.omitted.bareFilters); n > 0 {
		all = append(all, fmt.Sprintf("Redis does not log the data of CF.LOADCHUNK, so %d cuckoo filters lack the "+
			"items that were loaded that way%s", n, remedy))
	}
	return all
}
