package node

import "duva/cache"

// shardScan searches some shards of one actor, one after another and in slices. It belongs to that actor.
//
// In a cluster each shard is confirmed first. Confirming each slice would cost a round trip for every 0.2 ms of work.
type shardScan struct {
	actor  *shardActor
	search *cache.Search
	shards []readShard // that are not done
	done   func(partial []byte, err error)
}

// scan runs a query on some of the actor's shards. Any goroutine may call it. done is called once, in a turn of an actor.
func (a *shardActor) scan(q *query, shards []int, done func(partial []byte, err error)) {
	s := &shardScan{actor: a, done: done}
	for _, number := range shards {
		s.shards = append(s.shards, readShard{number: number, strict: q.strict})
	}
	a.inTurn(func() {
		var err error
		switch s.search, err = q.search(); {
		case err != nil:
			done(nil, err)
		case !a.node.Clustered():
			s.slice()
		default:
			a.confirm(s.shards, func(err error) { done(nil, err) }, s.slice)
		}
	})
}

// slice runs the next slice.
func (s *shardScan) slice() {
	a := s.actor
	a.adoptIndexes()
	defer a.publishUsage() // a search builds the parts of its index that are missing
	for now := a.node.now(); len(s.shards) > 0; {
		shard := s.shards[0]
		if a.replaced(shard) {
			s.done(nil, errDeposed)
			return
		}
		if s.search.Step(a.space, shard.number, now) {
			s.shards = s.shards[1:]
		}
		if s.search.Busy() && len(s.shards) > 0 {
			a.patiently(s.slice)
			return
		}
	}
	s.done(s.search.Partial(), nil)
}
