package origins

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"time"

	"duva/cache"
	"duva/cluster/internal/command/handler"
	"duva/resp"
)

// originSync: ORIGIN SYNC milliseconds [key]
func originSync(e *Engine, c Caller, call *cache.Call) {
	if len(call.Args) > 4 {
		call.Reply.Error(cache.ErrSyntax)
		return
	}
	limit, ok := handler.ParseTimeout(call, call.Args[2])
	if !ok {
		return
	}
	w := &syncWait{engine: e, origins: e.followedOrigins()}
	if len(call.Args) == 4 {
		w.key = append([]byte{}, call.Args[3]...)
		own := e.originOf(w.key)
		w.origins = slices.DeleteFunc(w.origins, func(o *originActor) bool { return o != own })
	}
	switch routes := c.Routes(); {
	case len(w.origins) == 0 && w.key != nil:
		call.Reply.Error(fmt.Sprintf("ORIGIN the key %.100q has no origin with the option follow", w.key))
		return
	case len(w.origins) == 0:
		call.Reply.Error("ORIGIN no origin has the option follow")
		return
	case !e.clustered:
	case w.key != nil:
		w.shards = []int{routes.Layout.Shard(cache.Slot(w.key))}
	default:
		w.shards = slices.DeleteFunc(slices.Clone(routes.Layout.Present()), func(shard int) bool {
			return !routes.Keeps(shard) && !e.server.Replicated()
		})
	}
	c.SetSynced(!c.Session().Relays())
	w.done = e.laterSynced(c, call)
	w.start(cmp.Or(limit, handler.LongestWait))
}

// laterSynced is Caller.LaterOr for ORIGIN SYNC. If the lead has moved, the session routes the command again, unless it
// then would skip that shard. For a part or a forwarded command, the sender does that when it gets the error.
func (e *Engine) laterSynced(c Caller, call *cache.Call) (done func(error)) {
	reply, began := c.Later(), e.sys.Elapsed()
	followsLead := len(call.Args) > call.Cmd.FirstKey || c.Session().SyncsAllShards()
	repeats := followsLead && !c.Session().Relays() && !c.Session().Divided()
	return func(err error) {
		if err != ErrSyncMoved || !repeats {
			reply(handler.ErrorOr("", err, (*resp.Reply).OK))
			return
		}
		reply(func(*resp.Reply) {
			c.Repeat(err.Error())
			ShortenSync(call, e.sys.Elapsed()-began)
		})
	}
}

// ShortenSync takes the time of an attempt from the timeout of an ORIGIN SYNC that will run again.
func ShortenSync(call *cache.Call, spent time.Duration) {
	if millis, ok := cache.ParseInt(call.Args[2]); ok && millis > 0 {
		call.Args[2] = strconv.AppendInt(nil, max(1, millis-spent.Milliseconds()), 10)
	}
}
