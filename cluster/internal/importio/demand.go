package importio

import (
	"slices"

	"duva/cache"
)

// demand is what a dump needs from one server.
type demand struct {
	key   []byte  // any key in one of the shards that the server leads; nil: the dump has none
	bytes int64   // a lower bound without compression
	freed int64   // the memory of the values that it replaces; see countExisting
	kept  []int64 // the offsets of the items that it skips; likewise

	all *demands
}

// has reports whether the server is known to store a key.
func (d *demand) has(key []byte) bool { return slices.Contains(d.all.storing(key), d) }

// demands divides a dump among the leaders. A node knows only its own replicas, so each other leader counts with just
// the shards that it leads.
type demands struct {
	layout  *cache.Layout
	byShard [][]*demand // the leader comes first
	written []*demand   // those with a key
}

// placement is what a node knows about the places of keys.
type placement interface {
	RoutedLayout() *cache.Layout
	Leader(shard int) (address string, here bool)
	HoldsSlot(slot int) bool
}

func newDemands(node placement) *demands {
	layout := node.RoutedLayout()
	all := &demands{layout: layout, byShard: make([][]*demand, layout.Numbers())}
	own, others := &demand{all: all}, map[string]*demand{}
	for _, shard := range layout.Present() {
		address, here := node.Leader(shard)
		if !here {
			if others[address] == nil {
				others[address] = &demand{all: all}
			}
			all.byShard[shard] = []*demand{others[address]}
		}
		if here || node.HoldsSlot(layout.FirstSlot(shard)) {
			all.byShard[shard] = append(all.byShard[shard], own)
		}
	}
	return all
}

func (all *demands) storing(key []byte) []*demand {
	return all.byShard[all.layout.Shard(all.layout.Slot(key))]
}

// of returns the demands of the servers that store a key of the dump, and notes that its leader gets a write.
func (all *demands) of(key []byte) []*demand {
	servers := all.storing(key)
	if leader := servers[0]; leader.key == nil {
		leader.key = append([]byte{}, key...) // not nil, even if the key is empty
		all.written = append(all.written, leader)
	}
	return servers
}
