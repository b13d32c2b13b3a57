package clustertest

import "duva/cache"

// spreadLists are the values used for spread-keys. Keys that match are spread across the shards, and the rest stay in
// one shard, the home shard. The lists are chosen so that most workloads run both ways.
var spreadLists = []string{
	"*",
	"spread:*",
	"spread:*,r0*,r2*,i0*,private0*,row:0*,later:1*,now:0*,hoarder*,packer*,entries*",
	"spread:*,r1*,i1*,private*,row:*,later:*,now:*,jobs*,bulker*,documenter*,planted*",
}

// drawSpread gives some worlds (10 in 23) a spread-keys list. Most of the worlds with a home shard also enable keyspace
// events.
func (p *Plan) drawSpread(seed uint64) {
	if n := int(seed % 23); n < 10 {
		p.SpreadKeys = spreadLists[(n+2)%len(spreadLists)]
	}
	if p.SpreadKeys != "" && p.SpreadKeys != "*" && seed%29 < 20 {
		p.Events = sessionEvents
	}
}

// servesAll reports whether every node serves all keys instead of redirecting.
func (p *Plan) servesAll() bool { return p.Replicated || p.SpreadKeys != "" }

// takesSpread reports whether s starts without a spread-keys list, and so has to adopt the one stored in its cluster.
func (s *server) takesSpread() bool {
	p := &s.w.Plan
	return s.number >= p.Servers && !s.outsider() && !p.Replicated && !p.Volatile
}

// slotOf returns the key's slot under the plan's spread-keys.
func (w *World) slotOf(key string) int {
	layout := cache.Layout{Spread: cache.NewSpread(w.Plan.SpreadKeys)}
	return layout.Slot([]byte(key))
}
