package origincache

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"duva/cache"
	"duva/resp"
)

// removal is a running ORIGIN REMOVE, typically the last step of a migration. Afterwards the origin's keys exist only
// in the cache, so any key that is not cached by then is lost. In the final phase, new writes to these keys wait until
// the removal ends, so that all earlier writes can reach the origin.
//
// When keys are migrating from a Redis server, a fill runs first, unless FORCE is given. It picks up the keys that the
// server has gained or the cache has lost since the last ORIGIN FILL. Keys that other clients change during that fill
// are reloaded afterwards; see loader.noteMissed.
type removal struct {
	engine *Engine
	origin *originActor
	force  bool          // FORCE was given, so missing keys are acceptable
	fills  bool          // a fill must run first
	losses int64         // the result of Engine.losses when the removal started
	until  time.Duration // deadline for the last writes, in actor.System.Elapsed time; 0 before the wait starts
	done   func(error)

	searched bool // the databaseSearch has begun
}

const removePause = time.Millisecond // interval for polling the number of writes in flight

// originRemove implements ORIGIN REMOVE pattern [FORCE]. The caller holds all shard actors.
func originRemove(e *Engine, c Caller, call *cache.Call) {
	id := slices.IndexFunc(e.origins, func(o *originActor) bool {
		return !o.removed.Load() && o.cfg.Pattern == string(call.Args[2])
	})
	force := len(call.Args) == 4 && cache.Is(call.Args[3], "force")
	switch {
	case len(call.Args) > 3 && !force:
		call.Reply.Error("ERR syntax error")
		return
	case id < 0:
		call.Reply.Error(fmt.Sprintf("ORIGIN no line has the pattern %.100q; ORIGIN LIST shows them", call.Args[2]))
		return
	case e.origins[id].cfg.Behind:
		call.Reply.Error("ORIGIN a server cannot remove a line with write behind while it runs")
		return
	case e.fill != nil:
		call.Reply.Error("ORIGIN a FILL is under way")
		return
	case slices.ContainsFunc(e.origins, func(o *originActor) bool { return o.leaving || o.completing }):
		call.Reply.Error("ORIGIN another REMOVE is under way")
		return
	}
	o := e.origins[id]
	r := &removal{engine: e, origin: o, force: force, losses: e.losses([]int{id})}
	r.done = c.LaterOr("ORIGIN ", (*resp.Reply).OK)
	r.fills = !force && o.cfg.KeepsLifetimes() && (o.cfg.Through || o.warmed.Load())
	if o.completing = r.fills && !r.hasStale(); o.completing {
		r.beginFill()
		e.fill.next()
		return
	}
	r.finish()
}

// hasStale reports whether the removal might lose values that have been invalidated, and are kept only as stale copies
// for use in an outage. That is the case while values are being invalidated, or if a write-through Redis origin has had
// any invalidated since its last full ORIGIN FILL.
func (r *removal) hasStale() bool {
	o := r.origin
	return r.engine.makesStale() || isEntire(o.cfg) && o.outdated.Load() != o.filled
}

// makesStale reports whether any call of Shard.makeStale is still waiting for the log to apply its commands.
func (e *Engine) makesStale() bool {
	return slices.ContainsFunc(e.shards, func(s *Shard) bool { return s.loader.staleJobs > 0 })
}

// beginFill prepares a fill of the origin, after which the removal continues.
func (r *removal) beginFill() {
	r.engine.newFill(globOf(r.origin.cfg.Pattern), []int{r.origin.id}, func(err error) {
		if err != nil {
			r.end(keptBecause(err))
			return
		}
		server, ok := r.origin.port.(databases)
		if !ok || r.searched {
			r.finish()
			return
		}
		r.searched = true
		search := &databaseSearch{removal: r, server: server}
		search.begin()
	})
}

// databases is implemented by an origin whose server has other databases besides the configured one. The done callbacks
// may run on any goroutine.
type databases interface {
	OtherDatabases(done func(numbers []int, err error))
	ListIn(db int, glob string, after []byte, done func(keys [][]byte, next []byte, err error))
}

// databaseSearch looks for uncached keys in the other databases of the server being removed. A fill does not load those
// keys, so they would be lost if the operator deleted the server after the removal.
type databaseSearch struct {
	*removal
	server     databases
	pending    []int    // the remaining databases, starting with the current one
	incomplete []string // the databases that have uncached keys, named as in INFO
}

func (s *databaseSearch) begin() {
	s.server.OtherDatabases(func(numbers []int, err error) {
		s.resume(err, func() {
			s.pending = numbers
			s.next(nil)
		})
	})
}

// resume runs a step while all actors are held, or ends the removal after an error.
func (s *databaseSearch) resume(err error, step func()) {
	if err != nil {
		step = func() { s.end(keptBecause(err)) }
	}
	s.engine.server.After(0, func() { s.engine.server.HoldAll(0, step) })
}

// next checks the next page of the current database, or ends the search.
func (s *databaseSearch) next(after []byte) {
	if len(s.pending) == 0 {
		s.conclude()
		return
	}
	db := s.pending[0]
	s.server.ListIn(db, globOf(s.origin.cfg.Pattern), after, func(keys [][]byte, next []byte, err error) {
		if err != nil {
			err = fmt.Errorf("database %d: %w", db, err)
		}
		s.resume(err, func() {
			if slices.ContainsFunc(keys, func(key []byte) bool { return !s.has(db, key) }) {
				s.incomplete = append(s.incomplete, fmt.Sprint("db", db))
				next = nil
			}
			if next == nil {
				s.pending = s.pending[1:]
			}
			s.next(next)
		})
	})
}

// has reports whether a key of the server's database db is in the same database of the cache. It returns false for
// database 0, because the cache uses its own database 0 for the database that the origin's URL names.
func (s *databaseSearch) has(db int, key []byte) bool {
	e := s.engine
	k := e.layout.Key(key)
	return db > 0 && db < e.layout.Databases && e.all.Exists(db, &k, e.now())
}

func (s *databaseSearch) conclude() {
	if s.incomplete == nil {
		s.finish()
		return
	}
	s.end(fmt.Errorf("the line stays, because an origin moves only one database, and the cache lacks keys of %.200s; "+
		"move them as described in migrate.md, or add FORCE to go on without them", strings.Join(s.incomplete, ", ")))
}

// globOf converts an origin's pattern to the equivalent glob pattern.
var globOf = strings.NewReplacer(`\`, `\\`, "?", `\?`, "[", `\[`).Replace

func keptBecause(err error) error {
	return fmt.Errorf("the line stays, because the cache may lack keys of the origin: %w; "+
		"try again, or add FORCE to go on without them", err)
}

// maxMissed limits the number of keys in loader.missed. If there are more, ORIGIN REMOVE fails.
const maxMissed = 10_000

// noteMissed records that an origin may have a value for a key that is not cached. If an ORIGIN REMOVE is filling the
// cache from that origin, it will load the key before it finishes.
func (ld *loader) noteMissed(id int, key []byte) {
	ld.maintenance[id].changed(key)
	switch o := ld.engine.origins[id]; {
	case !o.completing:
	case len(ld.missed) < maxMissed:
		ld.missed = append(ld.missed, bytes.Clone(key))
	default:
		o.gaps.Add(1)
	}
}

// takeMissed returns and clears the keys recorded by noteMissed. The caller holds all shard actors.
func (e *Engine) takeMissed() (keys [][]byte) {
	for _, s := range e.shards {
		keys, s.loader.missed = append(keys, s.loader.missed...), nil
	}
	return keys
}

// finish removes the origin once all writes have reached it, polling for up to twice the origin's timeout. The removal
// fails if writes remain or, without FORCE, if the cache may be missing keys. The caller holds all actors.
func (r *removal) finish() {
	e, o, now := r.engine, r.origin, r.engine.sys.Elapsed()
	if r.until == 0 {
		o.leaving, r.until = true, now+2*o.cfg.Timeout
	}
	unsent := o.unsent.Load()
	if (unsent > 0 || e.makesStale() || e.fill != nil) && now < r.until {
		e.server.HoldAll(removePause, r.finish)
		return
	}
	var err error
	switch missed, unfollowed := e.takeMissed(), o.unfollowed.Load(); {
	case unsent > 0:
		err = fmt.Errorf("%s does not have %d writes yet", o.cfg.Pattern, unsent)
	case e.fill != nil:
		err = errors.New("a FILL is under way")
	case !r.force && r.hasStale():
		err = fmt.Errorf("the cache has to load keys of %s again: use ORIGIN FILL %[1]s first", o.cfg.Pattern)
	case r.fills && (!o.completing || e.losses([]int{o.id}) != r.losses):
		err = keptBecause(errKeysLost)
	case r.fills && unfollowed != nil:
		err = keptBecause(errors.New("it does not report its changes: " + *unfollowed))
	case missed != nil && now >= r.until:
		err = keptBecause(errors.New("others still change its keys"))
	case missed != nil:
		r.beginFill()
		e.fill.outdatedAtStart = -1
		e.fill.load(&fillPage{keys: missed})
		return
	default:
		for _, s := range e.shards {
			s.loader.remove(o.id)
		}
		e.eachLed(func(l *Log) {
			if l.fencings != nil {
				l.fencings[o.id] = nil
			}
		})
		o.removed.Store(true)
		o.port.Close()
		e.server.RemoveSetting(o.cfg.Pattern)
		e.logger.Info("origin removed", "pattern", o.cfg.Pattern, "url", o.cfg.Shown)
	}
	r.end(err)
}

// end resumes the writes that were waiting for the removal, and replies to the client. The caller holds all actors.
func (r *removal) end(err error) {
	e, o := r.engine, r.origin
	o.leaving, o.completing = false, false
	e.takeMissed()
	for _, s := range e.shards {
		s.loader.queues.resume(o.id)
	}
	r.done(err)
}

// remove makes the cache forget which keys belong to an origin.
func (ld *loader) remove(id int) {
	ld.table.Remove(id)
	release(ld.table.Emptied())
	ld.entire = slices.ContainsFunc(ld.engine.origins, func(o *originActor) bool {
		return o != ld.engine.origins[id] && !o.removed.Load() && isEntire(o.cfg)
	})
}
