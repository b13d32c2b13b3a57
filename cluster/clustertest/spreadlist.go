package clustertest

import "duva/cache"

// spreadLists are the values of spread-keys. Each workload is in the home with one list, and spread with another.
var spreadLists = []string{
	"*",
	"spread:*",
	"spread:*,r0*,r2*,i0*,private0*,row:0*,later:1*,now:0*,hoarder*,packer*,entries*",
	"spread:*,r1*,i1*,private*,row:*,later:*,now:*,jobs*,bulker*,documenter*,planted*",
}

// drawSpread gives a third of the worlds a list. Most of those with a home publish keyspace events.
func (p *Plan) drawSpread(seed uint64) {
	if n := int(seed % 23); n < 10 {
		p.SpreadKeys = spreadLists[(n+2)%len(spreadLists)]
	}
	if p.SpreadKeys != "" && p.SpreadKeys != "*" && seed%29 < 20 {
		p.Events = sessionEvents
	}
}

// servesAll reports whether each node answers for all keys, instead of redirecting.
func (p *Plan) servesAll() bool { return p.Replicated || p.SpreadKeys != "" }

// takesSpread reports whether a server is given no list, so that it has to take the one that its cluster has stored.
func (s *server) takesSpread() bool {
	p := &s.w.Plan
	return s.number >= p.Servers && !s.outsider() && !p.Replicated && !p.Volatile
}

// slotOf returns the slot of a key under the list of the plan.
func (w *World) slotOf(key string) int {
	layout := cache.Layout{Spread: cache.NewSpread(w.Plan.SpreadKeys)}
	return layout.Slot([]byte(key))
}
