package origincache

import (
	"bytes"
	"fmt"
	"time"

	"duva/actor"
	"duva/cache"
	"duva/cluster/level"
	"duva/cluster/node/handler"
	"duva/cluster/origin"
	"duva/cluster/session/trait"
	"duva/resp"
)

// Command is a subcommand of ORIGIN.
type Command struct {
	cache.Command // its entry in the command table

	// Run runs the command in a turn of the node actor. It appends the reply to call.Reply, or uses Caller.Later.
	Run func(e *Engine, c Caller, call *cache.Call)

	HoldsShards bool // the node must also hold all shard actors while it calls Run
}

// Commands are the subcommands of ORIGIN, in the order in which clients see them. The node adds HELP.
var Commands = []Command{
	{Run: originList, HoldsShards: true,
		Name:       "origin|list",
		Flags:      cache.Admin | cache.Loading | cache.Stale,
		Traits:     trait.ThisNode | trait.Inspects,
		Complexity: "O(N) where N is the number of origins",
		Summary:    "Returns the state of each origin: a database or service behind the cache."},
	{Run: originSync,
		Name: "origin|sync", Syntax: "milliseconds:integer [key]", Level: level.Barriers,
		Flags:      cache.NoScript | cache.NoMulti | cache.NoMandatoryKeys | cache.SkipSlowlog,
		Categories: cache.CategoryRead,
		Traits:     trait.AllShards | trait.OnOrigins | trait.AwaitsOrigin | trait.TakesTimeout | trait.Barrier,
		FirstKey:   3, LastKey: 3, KeyStep: 1, KeyAccess: "RO",
		Complexity: "O(N) where N is the number of shards",
		Summary: "Waits until all earlier changes in the followed origins, or in that of a key, have left " +
			"the cache."},
	{Run: originFill, HoldsShards: true,
		Name: "origin|fill", Syntax: "pattern:pattern",
		Flags:      cache.Admin | cache.NoScript,
		Traits:     trait.AllShards | trait.Audited | trait.OnOrigins | trait.AwaitsOrigin | trait.CountsOnce,
		Complexity: "O(N) where N is the number of keys in the origins",
		Summary:    "Loads all keys of the origins that fit a pattern and are not in the cache. Returns their number."},
	{Run: originStale,
		Name: "origin|stale", Syntax: "pattern:pattern",
		Flags:      cache.Admin | cache.NoScript,
		Traits:     trait.AllShards | trait.Audited | trait.OnOrigins | trait.CountsOnce,
		Complexity: "O(N) where N is the number of keys in the cache",
		Summary: "Makes clients load all keys again that fit a pattern and are from an origin. Returns their " +
			"number."},
	{Run: originRemove, HoldsShards: true,
		Name: "origin|remove", Syntax: "pattern:string [FORCE]",
		Flags:      cache.Admin | cache.NoScript,
		Traits:     trait.ThisNode | trait.Audited,
		Complexity: "O(N) where N is the number of keys in a Redis server, or else of keys being loaded",
		Summary: "Removes the line with this pattern from the settings. Its keys stay in the cache. FORCE " +
			"does not load the missing keys of a Redis server first."},
	{Run: originSQL,
		Name: "origin|sql", Syntax: "pattern:string",
		Flags:      cache.Admin | cache.NoScript | cache.Loading | cache.Stale,
		Traits:     trait.ThisNode,
		Complexity: "O(1)",
		Summary: "Returns the SQL that prepares a database for the option follow. The argument is the " +
			"pattern of a line in the settings."},
	{Run: originWait, HoldsShards: true,
		Name: "origin|wait", Syntax: "milliseconds:integer",
		Flags:      cache.Admin | cache.NoScript,
		Traits:     trait.AllShards | trait.OnOrigins | trait.AwaitsOrigin | trait.TakesTimeout,
		Complexity: "O(1)",
		Summary: "Waits until the origins have all writes up to now, and returns the number of missing ones, " +
			"including refused ones."},
	{Run: originRefused, HoldsShards: true,
		Name:       "origin|refused",
		Flags:      cache.Admin,
		Traits:     trait.AllShards | trait.OnOrigins,
		Complexity: "O(N) where N is the number of refused writes",
		Summary:    "Returns the writes that origins have refused after the clients had their replies."},
	{Run: changeRefused("retried"), HoldsShards: true,
		Name: "origin|retry", Syntax: "id:string",
		Flags:      cache.Admin | cache.NoScript,
		Traits:     trait.AllShards | trait.Audited | trait.OnOrigins | trait.NamesWrite,
		Complexity: "O(1)",
		Summary:    "Sends a refused write to its origin again."},
	{Run: originDrop, HoldsShards: true,
		Name: "origin|drop", Syntax: "id:string",
		Flags:      cache.Admin | cache.NoScript,
		Traits:     trait.AllShards | trait.Audited | trait.OnOrigins | trait.NamesWrite,
		Complexity: "O(1)",
		Summary:    "Forgets a refused write, or one that ORIGIN UNSENT lists."},
	{Run: originUnsent, HoldsShards: true,
		Name:       "origin|unsent",
		Flags:      cache.Admin,
		Traits:     trait.AllShards | trait.OnOrigins,
		Complexity: "O(N) where N is the number of shards",
		Summary:    "Returns the first write of each backlog, and the reason why its origin does not have it yet."},
}

// originList implements ORIGIN LIST.
func originList(e *Engine, _ Caller, call *cache.Call) {
	r, now := call.Reply, e.sys.Elapsed()
	e.PublishBacklogs(e.server.SumBacklogs())
	origins := e.presentOrigins()
	r.Array(len(origins))
	for _, o := range origins {
		text := fmt.Sprintf("%s  %s  %s  %d loads, %d failed, %d shared loads, %d stale values kept",
			o.cfg.Pattern, o.cfg.Shown, o.state(now), o.loads(), o.failed.Load(), o.joined.Load(), o.stale.Load())
		if cause := o.repeatedInvalidations(now); cause != "" {
			text += " (all keys are invalidated repeatedly, because " + cause + ")"
		}
		if o.cfg.Through {
			text += fmt.Sprintf(", %d writes, %d refused, %d under way",
				o.written.Load(), o.refused.Load(), o.unsent.Load())
		}
		if o.cfg.Behind {
			text += fmt.Sprintf(", %d writes, %d refused, %d unsent",
				o.written.Load(), o.setAside.Load(), o.unsent.Load())
			if o.unsent.Load() > 0 {
				text += fmt.Sprintf(", the oldest %v ago", time.Duration(o.age.Load())*time.Millisecond)
			}
		}
		r.BulkString(text + origin.ListDependencies(o.port))
	}
}

// state describes the state of the origin for ORIGIN LIST.
func (a *originActor) state(now time.Duration) string {
	if o := a.down.Load(); o != nil {
		return "down for " + (now - o.since).Truncate(time.Second).String() + ": " + o.err
	}
	if reason := a.unreadable.Load(); reason != nil {
		return "up, but no key can be loaded: " + *reason
	}
	if reason := a.storeError(now); reason != "" {
		return "up, but the last write has failed: " + reason
	}
	if reason := a.followError(); reason != "" {
		return "up, but without notices of changes: " + reason
	}
	return "up"
}

// originStale implements ORIGIN STALE pattern.
func originStale(e *Engine, c Caller, call *cache.Call) {
	glob, join, reply := bytes.Clone(call.Args[2]), new(actor.Join), c.Later()
	for _, o := range e.presentOrigins() {
		if string(glob) == "*" || string(glob) == o.cfg.Pattern {
			o.invalidated(origin.ReasonCommand)
		}
	}
	all := make([]*notice, len(e.shards))
	join.Add(1)
	for owner := range all {
		if e.origins == nil {
			break
		}
		all[owner] = &notice{originID: allOrigins, all: true, glob: glob, done: join}
		join.Add(1)
		if !e.notify(owner, all[owner]) {
			join.Done()
		}
	}
	join.OnZero(func() {
		reply(func(r *resp.Reply) {
			n := 0
			for _, m := range all {
				if m != nil {
					n += m.found
				}
			}
			r.Int(int64(n))
		})
	})
	join.Done()
}

// originSQL implements ORIGIN SQL pattern.
func originSQL(e *Engine, c Caller, call *cache.Call) {
	for _, o := range e.presentOrigins() {
		if o.cfg.Pattern != string(call.Args[2]) {
			continue
		}
		reply := c.Later()
		o.port.Triggers(func(sql string, err error) {
			reply(handler.ErrorOr("ORIGIN ", err, func(r *resp.Reply) { r.BulkString(sql) }))
		})
		return
	}
	call.Reply.Error(fmt.Sprintf("ORIGIN no origin has the pattern %.100q; ORIGIN LIST shows them", call.Args[2]))
}
