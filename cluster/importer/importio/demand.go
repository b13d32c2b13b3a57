package importio

import (
	"slices"

	"duva/cache"
)

// demand is the memory that a dump needs on one server.
type demand struct {
	key   []byte  // a key in one of the shards that the server leads, or nil if the dump has none
	bytes int64   // a lower bound, before compression
	freed int64   // memory used by the values that the load replaces; see countExisting
	kept  []int64 // offsets of the items that the load skips; see countExisting

	all *demands
}

// has reports whether the server is known to store key.
func (d *demand) has(key []byte) bool { return slices.Contains(d.all.storing(key), d) }

// demands divides a dump's memory needs among the leaders. A node knows only its own replicas, so every other leader is
// charged only for the shards that it leads.
type demands struct {
	layout  *cache.Layout
	byShard [][]*demand // servers that store each shard, leader first
	written []*demand   // the leaders that will receive writes
}

// placement is a node's knowledge of where keys are stored.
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

// of returns the demands of the servers that store key, and records that the key's leader will receive a write.
func (all *demands) of(key []byte) []*demand {
	servers := all.storing(key)
	if leader := servers[0]; leader.key == nil {
		leader.key = append([]byte{}, key...) // not nil, even if the key is empty
		all.written = append(all.written, leader)
	}
	return servers
}
