package origins

import (
	"bytes"
	"fmt"
	"time"

	"duva/actor"
	"duva/cache"
	"duva/cluster/internal/command/trait"
	"duva/cluster/internal/level"
	"duva/cluster/internal/origins/freshness"
	"duva/resp"
)

// originCommands are the commands for ORIGIN. Redis has none.
var originCommands = []command{
	{run: originList, shards: true, Command: cache.Command{Name: "origin|list", Flags: cache.Admin | cache.Loading | cache.Stale, Complexity: "O(N) where N is the number of origins",
		Traits:  trait.ThisNode | trait.Inspects,
		Summary: "Returns the state of each origin: a database or service behind the cache."}},
	originSyncCommand,
}

// originList: ORIGIN LIST
func originList(a *operator, _ Caller, call *cache.Call) {
	r, now := call.Reply, a.engine.sys.Elapsed()
	a.engine.countBacklogs()
	origins := a.engine.presentOrigins()
	r.Array(len(origins))
	for _, o := range origins {
		loads := o.found.Load() + o.absent.Load() + o.failed.Load()
		text := fmt.Sprintf("%s  %s  %s  %d loads, %d failed, %d clients joined one, %d stale values kept", o.cfg.Pattern, o.cfg.Shown, o.state(now), loads, o.failed.Load(), o.joined.Load(), o.stale.Load())
		if cause := o.repeatedInvalidations(now); cause != "" {
			text += " (all keys are invalidated repeatedly, because " + cause + ")"
		}
		if o.cfg.Through {
			text += fmt.Sprintf(", %d writes, %d refused, %d under way", o.written.Load(), o.refused.Load(), o.unsent.Load())
		}
		if o.cfg.Behind {
			text += fmt.Sprintf(", %d writes, %d refused, %d unsent", o.written.Load(), o.setAside.Load(), o.unsent.Load())
			if o.unsent.Load() > 0 {
				text += fmt.Sprintf(", the oldest %v ago", time.Duration(o.age.Load())*time.Millisecond)
			}
		}
		r.BulkString(text + freshness.ListDependencies(o.port))
	}
}

// state describes the state of the origin for ORIGIN LIST.
func (a *originActor) state(now time.Duration) string {
	if o := a.shown.Load(); o != nil {
		return "down for " + (now - o.since).Truncate(time.Second).String() + ": " + o.err
	}
	if reason := a.unreadable.Load(); reason != nil {
		return "up, but no key can be loaded: " + *reason
	}
	if reason := a.storeFault(now); reason != "" {
		return "up, but the last write has failed: " + reason
	}
	if reason := a.followFault(); reason != "" {
		return "up, but without notices of changes: " + reason
	}
	return "up"
}

// originStale: ORIGIN STALE pattern
func originStale(a *operator, c Caller, call *cache.Call) {
	glob, join, reply := bytes.Clone(call.Args[2]), new(actor.Join), c.Later()
	for _, o := range a.engine.presentOrigins() {
		if string(glob) == "*" || string(glob) == o.cfg.Pattern {
			o.invalidated(freshness.Command)
		}
	}
	all := make([]*notice, len(a.engine.shards))
	join.Add(1)
	for owner := range all {
		if a.engine.origins == nil {
			break
		}
		all[owner] = &notice{originID: -1, all: true, glob: glob, done: join}
		join.Add(1)
		if !a.engine.notify(owner, all[owner]) {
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

// originKeyCommands are the subcommands of ORIGIN that concern all keys of a pattern.
var originKeyCommands = []command{
	{run: originFill, shards: true, Command: cache.Command{Name: "origin|fill", Flags: cache.Admin | cache.NoScript, Complexity: "O(N) where N is the number of keys in the origins",
		Traits: trait.AllShards | trait.Audited | trait.OnOrigins | trait.AwaitsOrigin | trait.CountsOnce, Summary: "Loads all keys of the origins that fit a pattern and are not in the cache. Returns their number.", Syntax: "pattern:pattern"}},
	{run: originStale, Command: cache.Command{Name: "origin|stale", Flags: cache.Admin | cache.NoScript, Complexity: "O(N) where N is the number of keys in the cache",
		Traits: trait.AllShards | trait.Audited | trait.OnOrigins | trait.CountsOnce, Summary: "Makes clients load all keys again that fit a pattern and are from an origin. Returns their number.", Syntax: "pattern:pattern"}},
	{run: originRemove, shards: true, Command: cache.Command{Name: "origin|remove", Flags: cache.Admin | cache.NoScript, Complexity: "O(N) where N is the number of keys in a Redis server, or else of keys being loaded",
		Traits: trait.ThisNode | trait.Audited, Summary: "Removes the line with this pattern from the settings. Its keys stay in the cache. FORCE does not load the missing keys of a Redis server first.", Syntax: "pattern:string [FORCE]"}},
	{run: originSQL, Command: cache.Command{Name: "origin|sql", Flags: cache.Admin | cache.NoScript | cache.Loading | cache.Stale, Complexity: "O(1)", Traits: trait.ThisNode,
		Summary: "Returns the SQL that prepares a database for the option follow. The argument is the pattern of a line in the settings.", Syntax: "pattern:string"}},
}

// originSQL: ORIGIN SQL pattern
func originSQL(a *operator, c Caller, call *cache.Call) {
	for _, o := range a.engine.presentOrigins() {
		if o.cfg.Pattern != string(call.Args[2]) {
			continue
		}
		reply := c.Later()
		o.port.Triggers(func(sql string, err error) {
			reply(errorOr("ORIGIN ", err, func(r *resp.Reply) { r.BulkString(sql) }))
		})
		return
	}
	call.Reply.Error(fmt.Sprintf("ORIGIN no line has the pattern %.100q", call.Args[2]))
}

// unsentCommands are the subcommands of ORIGIN for the option `write behind`.
var unsentCommands = []command{
	{run: originWait, shards: true, Command: cache.Command{Name: "origin|wait", Flags: cache.Admin | cache.NoScript, Complexity: "O(1)", Traits: trait.AllShards | trait.OnOrigins | trait.AwaitsOrigin | trait.TakesTimeout,
		Summary: "Waits until the origins have all writes up to now, and returns the number of missing ones, including refused ones.", Syntax: "milliseconds:integer"}},
	{run: originRefused, shards: true, Command: cache.Command{Name: "origin|refused", Flags: cache.Admin, Complexity: "O(N) where N is the number of refused writes",
		Traits:  trait.AllShards | trait.OnOrigins,
		Summary: "Returns the writes that origins have refused after the clients had their replies."}},
	{run: changeRefused("retried"), shards: true, Command: cache.Command{Name: "origin|retry", Flags: cache.Admin | cache.NoScript, Complexity: "O(1)",
		Traits:  trait.AllShards | trait.Audited | trait.OnOrigins | trait.NamesWrite,
		Summary: "Sends a refused write to its origin again.", Syntax: "id:string"}},
	{run: originDrop, shards: true, Command: cache.Command{Name: "origin|drop", Flags: cache.Admin | cache.NoScript, Complexity: "O(1)",
		Traits:  trait.AllShards | trait.Audited | trait.OnOrigins | trait.NamesWrite,
		Summary: "Forgets a refused write, or one that ORIGIN UNSENT lists.", Syntax: "id:string"}},
	{run: originUnsent, shards: true, Command: cache.Command{Name: "origin|unsent", Flags: cache.Admin, Complexity: "O(N) where N is the number of shards",
		Traits:  trait.AllShards | trait.OnOrigins,
		Summary: "Returns the first write of each backlog, and the reason why its origin does not have it yet."}},
}

var originSyncCommand = command{run: originSync, Command: cache.Command{
	Name: "origin|sync", Syntax: "milliseconds:integer [key]", Level: level.Barriers,
	Traits: trait.AllShards | trait.OnOrigins | trait.AwaitsOrigin | trait.TakesTimeout | trait.Barrier,
	Flags:  cache.NoScript | cache.NoMulti | cache.NoMandatoryKeys | cache.SkipSlowlog, Categories: cache.CategoryRead,
	FirstKey: 3, LastKey: 3, KeyStep: 1, KeyAccess: "RO", Complexity: "O(N) where N is the number of shards",
	Summary: "Waits until all earlier changes in the followed origins, or in that of a key, have left the cache.",
}}
