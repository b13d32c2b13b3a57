package useredits

import (
	"encoding/json"
	"maps"
	"slices"

	"duva/cluster/acl"
	"duva/cluster/topology"
)

const (
	maxHistory  = 1024 // the length of each list of digests; the oldest are dropped
	maxDeparted = 64   // the number of former members that a record keeps
)

// Record is the history of the nodes' configurations, in its stored form. The zero value has no history.
type Record string

// record is a parsed Record.
type record struct {
	Applied  digest // the edition that results from all edits so far
	Epoch    int    // the number of times that Applied has changed
	Editions map[digest]edition
	Nodes    map[string]node // by Facts.Self

	Replaced []digest // editions that an edit has replaced
	Retired  []digest // passwords that an edit has removed
	Revoked  []digest // passwords that a command has removed, and no edit since
}

// node describes a node's latest startup.
type node struct {
	Edition digest
	Epoch   int  // of the record at that time
	Changed bool // the node has changed to this edition, rather than stayed with it
}

// parse treats a damaged record as an empty one, which is safe by rule 7.
func (r Record) parse() *record {
	parsed := new(record)
	if json.Unmarshal([]byte(r), parsed) != nil || parsed.Editions == nil || parsed.Nodes == nil {
		return &record{Editions: map[digest]edition{}, Nodes: map[string]node{}}
	}
	return parsed
}

func marshal[T edition | *record](v T) string {
	text, err := json.Marshal(v) // sorts the keys of maps
	if err != nil {
		panic("useredits: " + err.Error())
	}
	return string(text)
}

// keys returns the sorted keys that are in any of the maps.
func keys[K ~string, V edition | definition | node](all ...map[K]V) (list []K) {
	for _, m := range all {
		list = append(list, slices.Sorted(maps.Keys(m))...)
	}
	slices.Sort(list)
	return slices.Compact(list)
}

// remember appends the digests that a list lacks.
func remember(list []digest, more ...digest) []digest {
	list = append(list, without(more, list)...)
	return list[max(0, len(list)-maxHistory):]
}

// add stores an edition, and returns its name.
func (f Facts) add(r *record, e edition) digest {
	name := f.digest(marshal(e))
	r.Editions[name] = e
	return name
}

// advance makes an edition the applied one.
func (f Facts) advance(r *record, e edition) {
	name := f.add(r, e)
	if name == r.Applied {
		return
	}
	if r.Applied != "" {
		r.Replaced = remember(r.Replaced, r.Applied)
	}
	r.Applied = name
	r.Epoch++
}

// retire notes the passwords that an edit removes from a user.
func (r *record) retire(before, after definition) {
	removed := without(before.parts().passwords, after.parts().passwords)
	r.Retired, r.Revoked = remember(r.Retired, removed...), without(r.Revoked, removed)
}

// store returns the stored form of a record. If that would be too long, it forgets the other nodes that have editions
// of their own, so that they count as new at their next startup.
func (f Facts) store(r *record) Record {
	departed := without(keys(r.Nodes), f.Members)
	for _, name := range departed[:max(0, len(departed)-maxDeparted)] {
		if name != f.Self && f.Members != nil {
			delete(r.Nodes, name)
		}
	}
	if text := r.compact(); len(text) <= topology.MaxRecordBytes {
		return text
	}
	own := r.Nodes[f.Self].Edition
	maps.DeleteFunc(r.Nodes, func(_ string, n node) bool { return n.Edition != own && n.Edition != r.Applied })
	return r.compact()
}

// compact drops the editions that nothing refers to, and encodes the rest.
func (r *record) compact() Record {
	used := map[digest]bool{r.Applied: true}
	for _, name := range keys(r.Nodes) {
		used[r.Nodes[name].Edition] = true
	}
	maps.DeleteFunc(r.Editions, func(name digest, _ edition) bool { return !used[name] })
	if len(r.Revoked) == 0 { // equal records have equal encodings
		r.Revoked = nil
	}
	return Record(marshal(r))
}

// Merge returns the cluster's record with this node's own one added, unless the cluster's already knows this node.
func (f Facts) Merge(shared, own Record) Record {
	if shared == "" || own == "" {
		return shared + own
	}
	r, mine := shared.parse(), own.parse()
	me, found := mine.Nodes[f.Self]
	if _, known := r.Nodes[f.Self]; known || !found {
		return shared
	}
	if applied := mine.Editions[mine.Applied]; r.Editions[r.Applied].Source == NoSource && applied.Source != NoSource {
		r.Applied = f.add(r, applied) // the first node to store its record had no users
	}
	me.Epoch = r.Epoch
	r.Nodes[f.Self], r.Editions[me.Edition] = me, mine.Editions[me.Edition]
	r.Replaced, r.Retired = remember(r.Replaced, mine.Replaced...), remember(r.Retired, mine.Retired...)
	r.Revoked = remember(r.Revoked, without(mine.Revoked, r.Retired)...)
	return f.store(r)
}

// Adopt records a configuration that is already in effect. That is the case after ACL LOAD and ACL SAVE, and at every
// startup while the cluster has no users.
func (f Facts) Adopt(stored Record, c Config) Record {
	r, now := stored.parse(), f.edition(c)
	before := r.Editions[r.Nodes[f.Self].Edition]
	if now.Source == NoSource && before.Source == Lines { // rule 4
		now.Source = Lines
	}
	for _, old := range []edition{before, r.Editions[r.Applied]} {
		for _, key := range keys(old.Users) {
			r.retire(old.Users[key], now.Users[key])
		}
	}
	f.advance(r, now)
	r.Nodes[f.Self] = node{Edition: r.Applied, Epoch: r.Epoch}
	return f.store(r)
}

// Revoke records the passwords that a command takes from the configured users. Facts.Users are those before the
// command.
func (f Facts) Revoke(stored Record, after *acl.Users) Record {
	var r *record
	for _, u := range f.Users.All() {
		if stored == "" || !Withdraws(u, after.Get(u.Name())) {
			continue
		}
		if r == nil {
			r = stored.parse()
		}
		if u.Name() == acl.Default || r.Editions[r.Applied].Users[f.digest(u.Name())] != "" {
			removed := without(f.describe(u).parts().passwords, f.describe(after.Get(u.Name())).parts().passwords)
			r.Revoked = remember(r.Revoked, removed...)
		}
	}
	if r == nil {
		return stored
	}
	return r.compact()
}
