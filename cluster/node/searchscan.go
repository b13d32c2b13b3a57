package node

import (
	"errors"

	"duva/actor"
	"duva/cache"
)

// shardScan searches some shards of one actor, one after another and in slices. It belongs to that actor.
//
// In a cluster each shard first runs an empty read, which waits for the same confirmation as any other. From then on the shard has every
// write that was acknowledged before the search. Confirming each slice would cost a round trip for every 0.2 ms of work.
type shardScan struct {
	actor  *shardActor
	search *cache.Search
	shards []scannedShard // that are not done
	done   func(partial []byte, err error)
}

type scannedShard struct {
	number  int
	applied uint64 // the index of its last entry when the read ran
}

var errUnconfirmed = errors.New("its leader cannot confirm that it still leads")

// scan runs a query on some of the actor's shards. Any goroutine may call it. done is called once, in a turn of an actor.
func (a *shardActor) scan(q *query, shards []int, done func(partial []byte, err error)) {
	s := &shardScan{actor: a, done: done}
	for _, number := range shards {
		s.shards = append(s.shards, scannedShard{number: number})
	}
	s.inTurn(func() {
		var err error
		switch s.search, err = q.index.Search(q.args, q.allows); {
		case err != nil:
			done(nil, err)
		case a.node.replicated == nil:
			s.slice()
		default:
			s.confirm()
		}
	})
}

func (s *shardScan) inTurn(f func()) {
	n := s.actor.node
	new(actor.Hold).StartAfter(n.sys, 0, f, n.shardRefs[s.actor.owner].Token())
}

// confirm runs the empty read on each shard, and then the first slice.
func (s *shardScan) confirm() {
	a, join, batches := s.actor, new(actor.Join), make([]cache.Batch, len(s.shards))
	join.Add(len(s.shards))
	for i := range s.shards {
		shard := &s.shards[i]
		read := &cache.Command{Name: "ft._part", Flags: cache.ReadOnly, Run: func(*cache.Space, *cache.Call) { shard.applied, _ = a.applied(shard.number) }}
		batches[i].Add(&cache.Call{Cmd: read, Args: [][]byte{[]byte(read.Name)}})
		a.Receive(&request{batch: &batches[i], owner: a.owner, shard: shard.number, done: join})
	}
	join.OnZero(func() {
		for i := range batches {
			if b := &batches[i]; b.First != nil || b.Reply.Len() > 0 { // the shard has returned the read, or refused it
				s.done(nil, errUnconfirmed)
				return
			}
		}
		s.inTurn(s.slice)
	})
}

// applied returns the index of the last entry that a shard has applied. complete is false while it receives a snapshot.
func (a *shardActor) applied(shard int) (index uint64, complete bool) {
	if a.node.replicated == nil {
		return 0, true
	}
	s := a.node.replicated[shard]
	return s.Index(), s.install == nil
}

// slice runs the next slice.
func (s *shardScan) slice() {
	a := s.actor
	a.adoptIndexes()
	defer a.publishUsage() // a search builds the parts of its index that are missing
	for now := a.node.now(); len(s.shards) > 0; {
		shard := s.shards[0]
		if index, complete := a.applied(shard.number); !complete || index < shard.applied { // the replica has been replaced or removed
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
