package cache

// SetLed notes whether this node leads a shard, or follows another node. At first it leads all shards, as a node alone
// does. The caller holds the owner of the shard.
//
// Due and Victims only name items of shards that the node leads, because the leader decides for all replicas.
func (s *Space) SetLed(shard int, led bool) {
	if sh := s.born(shard); sh.present() {
		sh.follows = !led
	}
}

// leads reports whether a page that is in use has items of a shard that this node leads.
func (st *store) leads(pn uint32) bool { return st.owner(pn).led() }

func (d *dict) led() bool { return d.shard != nil && !d.shard.follows }
