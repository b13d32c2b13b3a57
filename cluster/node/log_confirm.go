package node

import (
	"errors"

	"duva/actor"
	"duva/cache"
)

// Searches and backups read the shards of a cluster beside their logs. So each shard first runs an empty read, which
// waits for the same confirmation as any other. From then on it has every write that was acknowledged before.

// readShard is a shard that is read beside its log.
type readShard struct {
	number  int
	applied uint64 // the index of its last entry when the empty read ran
	strict  bool   // the read is confirmed even with --reads local
}

var errUnconfirmed = errors.New("its leader cannot confirm that it still leads")

// inTurn calls f in a later turn of the actor. Any goroutine may call it.
func (a *shardActor) inTurn(f func()) {
	new(actor.Hold).StartAfter(a.node.sys, 0, f, a.node.shardRefs[a.owner].Token())
}

// confirm runs the empty read on some of the actor's shards. Afterwards it calls either failed, or then in a turn of
// the actor.
func (a *shardActor) confirm(shards []readShard, failed func(error), then func()) {
	join, batches := new(actor.Join), make([]cache.Batch, len(shards))
	join.Add(len(shards))
	for i := range shards {
		shard := &shards[i]
		read := &cache.Command{Name: "confirm", Flags: cache.ReadOnly, Run: func(*cache.Space, *cache.Call) {
			shard.applied = a.node.logOf(shard.number).Index()
		}}
		batches[i].Add(&cache.Call{Cmd: read, Args: [][]byte{[]byte(read.Name)}})
		a.Receive(&request{batch: &batches[i], owner: a.owner, shard: shard.number, done: join, strict: shard.strict})
	}
	join.OnZero(func() {
		for i := range batches {
			if batches[i].First != nil || batches[i].Reply.Len() > 0 { // the shard has returned the read, or refused it
				failed(errUnconfirmed)
				return
			}
		}
		a.inTurn(then)
	})
}

// replaced reports whether the replica of a shard has been replaced or removed since its confirmation.
func (a *shardActor) replaced(shard readShard) bool {
	if !a.node.Clustered() {
		return false
	}
	s := a.node.logOf(shard.number)
	return s.Suspended || s.Index() < shard.applied
}
