package node

import "duva/actor"

// flushed tells the node actor that a client has deleted all keys. done completes the client's request.
type flushed struct{ done *actor.Join }

func (flushed) toNode() {}

// completeRun is Node.complete for a request whose batch has run, on this actor or on several of which it is the first. If the batch has
// deleted all keys, the request waits until they are gone from the dump, too. Otherwise they would return after a crash.
func (a *shardActor) completeRun(done *actor.Join, events bool) {
	if a.space.TakeWiped() && !a.node.HasLog() {
		a.node.certainly(flushed{done})
		return
	}
	a.node.complete(done, events)
}

// flushed replaces the dump if there are save points, as Redis does. If that fails, the client still gets its reply: the keys are
// deleted, and stop-writes-on-bgsave-error applies.
func (a *nodeActor) flushed(m flushed) {
	if s := &a.saves; !a.node.SavesAtEnd() || !s.hasKeys && !s.running {
		m.done.Done()
		return
	}
	a.saveSoon(func(error) { m.done.Done() })
}
