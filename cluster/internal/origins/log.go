package origins

import (
	"strconv"

	"duva/cache"
)

// leadOrigins notes that this node has begun or ceased to lead a log.
func (n *Engine) leadOrigins(s *Log, leads bool) {
	s.flights.leadMoved(s.Number, leads)
	s.successions = nil
	n.eachOutlet(s, -1, func(a *Shard, _ int, out **outlet) { a.abandon(out) })
	if !leads {
		return
	}
	s.successions = make([]*succession, len(n.origins))
	for i, o := range n.origins {
		if o.line.Through && !o.removed.Load() {
			s.successions[i] = &succession{line: i}
			n.succeed(s, s.successions[i])
		}
	}
}

// report passes a backlogRow to the log. change is its first argument. It may delete the copies of some keys. ended is called in a turn of the
// log when the command has run, or has been returned.
func (n *Engine) report(s *Log, b *backlog, keys []cache.Key, ended func(ran bool), change string, args ...string) {
	n.sendReport(s, n.newReport(s, b, keys, change, args...), ended)
}

func (n *Engine) newReport(s *Log, b *backlog, keys []cache.Key, change string, args ...string) *systemBatch {
	c := cache.Call{Cmd: backlogRow, Now: n.now(), Args: [][]byte{[]byte(backlogRow.Name), []byte(change), []byte(b.pattern), []byte(strconv.Itoa(b.piece))}}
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
