package topology

import (
	"encoding/binary"
	"fmt"

	"duva/cache"
	"duva/cluster/level"
	"duva/raft"
)

// A split takes two entries. SplitEntry marks the shards as splitting, and their leaders then seal their Raft groups.
// Once a majority has replicas of the child shards, SplitDoneEntry replaces the parents with their children. Only then
// may the children's membership change.
//
// Topology.Shards is indexed by shard number. Only the present shards (those that have not split) have desired
// replicas.

// Layout returns the mapping between shard numbers and slots. It is shared, so the caller must not call Split on it.
func (t *Topology) Layout() *cache.Layout {
	if t.layout == nil {
		return &cache.Layout{Shards: len(t.Shards)}
	}
	return t.layout
}

// Present returns the shards that have been created and have not split, in the order of their slots.
func (t *Topology) Present() []int { return t.Layout().Present() }

// Groups returns the meta group and the groups of the present shards.
func (t *Topology) Groups() []raft.Group {
	groups := []raft.Group{0}
	for _, shard := range t.Present() {
		groups = append(groups, raft.Group(shard+1))
	}
	return groups
}

// Has reports whether a shard is present, that is, created and not yet split.
func (t *Topology) Has(shard int) bool { return t.Layout().Has(shard) }

// HasSplit reports whether a shard has been replaced by its children.
func (t *Topology) HasSplit(shard int) bool {
	l := t.Layout()
	return l.Names(shard) && l.Shard(l.FirstSlot(shard)) > shard
}

// CheckSplit returns the reason why a shard cannot start splitting, or "" if it can.
func (t *Topology) CheckSplit(shard int) (refusal string) {
	switch l := t.Layout(); {
	case t.Level < level.Splits:
		return fmt.Sprintf("shards can split from level %d on: upgrade all nodes, and send CLUSTER LEVEL %[1]d",
			level.Splits)
	case t.HasSplit(shard):
		return fmt.Sprintf("shard %d has split already", shard)
	case !t.Has(shard):
		return fmt.Sprintf("there is no shard %d", shard)
	case l.Children(shard) == nil:
		return fmt.Sprintf("shard %d has only %d slots, and is too small to split", shard,
			l.EndSlot(shard)-l.FirstSlot(shard))
	case t.Shards[shard].Closed():
		return fmt.Sprintf("shard %d has lost its majority: try again when it has begun anew", shard)
	}
	return ""
}

func (t *Topology) beginSplits(e *Entry) (refusal string) {
	for _, p := range e.Places {
		if refusal = t.CheckSplit(p.Shard); refusal != "" {
			return refusal
		}
		if refusal = t.fixSpread(e.SpreadKeys); refusal != "" {
			return refusal
		}
		t.Shards[p.Shard].Splitting = true
	}
	return ""
}

// endSplits replaces the entry's shards with their children. It does not require them to be marked as splitting,
// because the meta group may have lost that entry under a weak fsync policy.
func (t *Topology) endSplits(e *Entry) (refusal string) {
	for _, p := range e.Places {
		if refusal = t.CheckSplit(p.Shard); refusal != "" {
			return refusal
		}
		if !t.FixesSpread() {
			t.SpreadKeys = e.SpreadKeys
		}
		// Splitting the only shard means that the operator has chosen to grow, so allow automatic splits from now on.
		if len(t.Shards) == 1 {
			t.SizedFor = 0
		}
		t.Split(p.Shard)
	}
	return ""
}

// Split replaces a present shard with its children. Existing copies of t are not affected.
func (t *Topology) Split(shard int) {
	finer := t.Layout().Fork()
	finer.Split(shard)
	*t = t.WithLayout(finer)
}

// WithLayout returns a copy of t with the given layout, which must include all of t's splits and may have more. New
// shards inherit their ancestor's desired replicas and branch.
func (t *Topology) WithLayout(finer *cache.Layout) Topology {
	next, coarser := *t, t.Layout()
	next.layout, next.Shards = finer, make([]Shard, finer.Numbers())
	for _, shard := range finer.Present() {
		ancestor := coarser.Shard(finer.FirstSlot(shard))
		next.Shards[shard] = t.Shards[ancestor]
		if ancestor != shard {
			next.Shards[shard].Splitting, next.Shards[shard].Founders = false, nil
		}
	}
	return next
}

func (t *Topology) enterLevel(next int) {
	if t.Level < level.Splits && next >= level.Splits {
		t.SizedFor = len(t.Members)
	}
	t.Level = next
}

// appendSplits encodes the split-related fields, if the feature level supports splits.
func (t *Topology) appendSplits(dst []byte) []byte {
	if t.Level < level.Splits {
		return dst
	}
	dst = binary.AppendUvarint(binary.AppendUvarint(dst, uint64(t.SizedFor)), uint64(t.Layout().Shards))
	for i := range t.Shards {
		dst = appendBool(dst, t.Shards[i].Splitting)
	}
	return dst
}

// splits decodes the output of appendSplits.
func (d *decoder) splits(t *Topology) {
	if t.Level < level.Splits {
		return
	}
	t.SizedFor = int(d.Uvarint())
	l := (&cache.Layout{Shards: d.length(MaxShards)}).Fork()
	for i := 0; i < len(t.Shards) && l.Shards > 0; i++ {
		t.Shards[i].Splitting = d.bool()
		if len(t.Shards[i].Want) == 0 && l.Has(i) && l.Children(i) != nil {
			l.Split(i)
			t.layout = l
		}
	}
	if l.Numbers() != len(t.Shards) {
		d.Fail()
	}
}
