package origins

import (
	"strconv"

	"duva/cache"
)

// leadOrigins notes that this node has begun or ceased to lead a log.
func (n *Engine) leadOrigins(s *Log, leads bool) {
	s.hook.leadMoved(s.Number, leads)
	s.fencings = nil
	n.eachQueue(s, -1, func(a *Shard, _ int, out **writeQueue) { a.abandon(out) })
	if !leads {
		return
	}
	s.fencings = make([]*writerFencing, len(n.origins))
	for i, o := range n.origins {
		if o.cfg.Through && !o.removed.Load() {
			s.fencings[i] = &writerFencing{originID: i}
			n.succeed(s, s.fencings[i])
		}
	}
}

// logRecord passes a recordCommand to the log. change is its first argument. It may delete the copies of some keys. ended is called in a turn of the
// log when the command has run, or has been returned.
func (n *Engine) logRecord(s *Log, b *backlog, keys []cache.Key, ended func(ran bool), change string, args ...string) {
	n.sendReport(s, n.newReport(s, b, keys, change, args...), ended)
}

func (n *Engine) newReport(s *Log, b *backlog, keys []cache.Key, change string, args ...string) *systemBatch {
	c := cache.Call{Cmd: recordCommand, Now: n.now(), Args: [][]byte{[]byte(recordCommand.Name), []byte(change), []byte(b.pattern), []byte(strconv.Itoa(b.partition))}}
	if c.Keys = keys; keys == nil {
		c.Marks = cache.Loaded // it changes no value
	}
	for _, arg := range args {
		c.Args = append(c.Args, []byte(arg))
	}
	return newSystemBatch(s.Number, c)
}

func (n *Engine) sendReport(s *Log, r *systemBatch, ended func(ran bool)) {
	s.port.Submit(&r.batch, &r.join, r.judge, false, false)
	r.join.OnZero(func() { n.tellShard(s.Number, task(func() { ended(r.ran()) })) })
}
