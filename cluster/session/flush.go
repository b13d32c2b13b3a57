package session

import (
	"strings"

	"duva/cache"
	"duva/resp"
)

// In a sharded cluster, FLUSHALL and FLUSHDB become one cache.ClearShard for each shard that this node is responsible
// for (see Route.Flushed). If another node leads the shard, the command is forwarded there.

// Flushes reports whether FLUSHALL and FLUSHDB on this node empty the shard.
func (to *Routes) Flushes(shard int) bool { return to.Keeps(shard) || to.Shards[shard].Flushed }

// routeFlush routes FLUSHALL and FLUSHDB. They delete nothing until every affected shard has a leader.
func (s *Session) routeFlush(to *Routes) (text string, waits bool) {
	if !to.Member {
		return errNoMember, false
	}
	whole := s.seesWhole()
	if to.Replica && !whole {
		return errReplica, false
	}
	for _, shard := range to.Layout.Present() {
		route := &to.Shards[shard]
		if (whole || to.Flushes(shard)) && !route.Led && route.Address == "" {
			return s.route(to, to.Layout.FirstSlot(shard), true)
		}
	}
	return "", false
}

// admitFlush fills the round with a FLUSHALL or FLUSHDB. A shard that this node does not lead will return its batch
// unexecuted.
func (s *Session) admitFlush(r *Round, cmd *cache.Command, args [][]byte) {
	c := s.addOwn(r)
	c.Cmd, c.Args, c.Now = cmd, args, s.micros/1000
	if !cache.AllowsFlush(args) {
		r.mine.Error(cache.ErrSyntax)
		r.FinishNode()
		return
	}
	r.kind, r.silence = Flush, true
	for _, shard := range r.routes.Layout.Present() {
		if !r.routes.Flushes(shard) {
			continue
		}
		c := r.addCall()
		c.Cmd, c.Args = &cache.ClearShard, clearShard(shard, flushedDatabase(r.routes, cmd, s.db))
		c.Now, c.Client = s.micros/1000, s.id
		c.silent, c.refused = true, true // the statistics count only the client's command
		c.by = r.need(shard)
		r.batch(c, s.proto)
	}
}

// FinishFlush appends the reply to a Flush round after all of its batches have run. The reply is OK, or one shard's
// error.
func (r *Round) FinishFlush() {
	if r.emitted > 0 {
		return
	}
	errText, changed := "", false
	for i := 1; i < len(r.calls); i++ {
		reply, _, _ := resp.Decode(r.batches[r.calls[i].by].Reply.AppendTo(nil))
		if reply.Kind == resp.KindError {
			errText = partError(reply.Text)
		}
		changed = changed || reply.Kind != resp.KindError || strings.HasPrefix(errText, "UNKNOWN")
	}
	switch {
	case errText == "":
		r.mine.OK()
	case changed:
		r.mine.Error(partlyDone(errText))
	default:
		r.mine.Error(errText)
	}
	r.FinishNode()
}
