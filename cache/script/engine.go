package script

import (
	"cmp"
	"crypto/sha1"
	"encoding/hex"
	"strconv"
	"strings"

	"duva/cache"
	"duva/cache/script/lua"
	"duva/resp"
)

// Engine runs scripts, one after the other. The owner of some keys has one.
type Engine struct {
	// MissedKeys is called for a script whose scans have not covered all shards. failed reports whether its client gets
	// an error. It may be nil.
	MissedKeys func(failed bool)

	store   *Store
	state   *lua.State
	sharded bool // scripts are bounded even if no shard has split
	number  int  // see Store.Count

	// A call below level 4 has another table redis and other commands, and their work does not count.
	legacy    bool    // the engine runs such calls
	forLegacy *Engine // nil: there has been no such call
	tooNew    string  // see find
	errorCode []byte  // see noteError

	redisTable  *lua.Table // the global variable redis
	showsLatest bool       // see showVersion

	treatments []treatment // by cache.Command.ID
	guards     map[guardName]guard
	spender    func(cache.Work) // spend, stored so that a command allocates nothing

	scout *scout // nil: the engine really runs its scripts
	trial *trial // nil: its keys are real

	lastList parsedList // see channels

	warnsFrom cache.Millis // see unknownUsage

	// For libraries of functions.
	register   *lua.Table // the global variables of a library while it registers its functions
	registered []registration
	names      map[string]bool // in registered
	instances  instances

	// The script that runs.
	space   *cache.Space
	call    *cache.Call
	calls   uint64 // commands that it has run
	removed int64  // elements that they have removed: see cache.RemovesRange
	micros  int64  // its TIME; 0: it has not asked
	db      int
	reads   bool        // it must not write
	marks   cache.Marks // of its calls
	writes  bool        // it has changed a key, or will do so on other nodes: nothing may end it before its time
	running string      // the name of the function; "": a script
	long    longRun     // without a call: it has not run for long

	waived   int64 // the discount on its work so far, in the unit of lua.Step
	discount int   // of its last command: see discountOf

	logged     bool // a log repeats it
	script     *Script
	needsRoom  bool        // it has not written yet, so a command that needs memory fails if none is left
	hasRead    bool        // it has run a command that only reads, for a client that keeps copies
	invocation *Invocation // nil: it has none
	conditions Conditions
	guard      guard
	listed     listedChannels // nil: conditions.Channels has not been parsed
	scan       iteration
	growth     growth

	bounded  bool // it may only use keys in the shard of its first key
	mayStray bool // see Store.Strayed
	mayCount bool // it may use the reply to PUBLISH

	sweep  *sweepPart // nil: it is no sweep
	tagged []byte     // its Plan.Pattern, once straysOrScans has asked for it

	countsLater bool // see countsForReply

	keyNames             [][]byte   // KEYS
	arguments            [][]byte   // ARGV
	keysPlace, argvPlace *lua.Value // the global variables with their lists
	prepare              func(*lua.Thread) error
	choose               func(*lua.Thread) (lua.Value, []lua.Value, error)
	lists                [2]lua.Value // the arguments of the function

	reply  resp.Reply // of its commands
	args   [][]byte
	digits []byte // of the numbers among args
	flat   []byte // a reply with large values
	inner  cache.Call
	keys   []cache.Key
}

// distinctLevel is the first level on which each script of a log entry has its own random numbers and its own TIME.
const distinctLevel = 6

// randomize gives the script that begins its own random numbers.
func (e *Engine) randomize() {
	if !e.call.Below(distinctLevel) {
		e.state.Randomize(e.call.Seed)
	}
}

// NewEngine returns an engine for scripts of a store. In a cluster scripts are bounded: they may only use keys in the shard of their first
// key, because each shard has its own replicas.
func NewEngine(store *Store, bounded bool) *Engine {
	return &Engine{store: store, sharded: bounded, number: int(store.engines.Add(1))}
}

// start creates the interpreter, which most engines never need.
func (e *Engine) start() {
	e.reply.Bounds = new(resp.Bounds)
	e.reply.Bounds.Most.Store(limits.Bytes) // the values of a longer reply would exceed the memory of the script anyway
	e.treatments, e.spender = treatmentsOf(e.store.Table, e.legacy), e.spend
	e.state = lua.New()
	e.growth.start(e)
	e.openRedis()
	e.state.SetGlobal("KEYS", lua.True) // with nil, the place would be free for ARGV
	e.state.SetGlobal("ARGV", lua.True)
	e.keysPlace, e.argvPlace = e.state.Variable("KEYS"), e.state.Variable("ARGV")
	*e.keysPlace, *e.argvPlace = lua.Nil, lua.Nil
	e.openRegister()
	e.state.Globals().Seal()
	e.prepare, e.choose = e.setLists, e.chooseFunction
	e.state.Pause = func() error {
		if e.call == nil { // a library registers its functions
			return nil
		}
		if e.growth.fault != nil {
			return e.growth.fault
		}
		if e.trial != nil {
			return e.trial.checkSteps()
		}
		e.growth.LimitEvents(e.space)
		e.reportGrowth()
		return e.store.runs.look(e)
	}
}

// Digest returns the name of a script: the SHA-1 of its text.
func Digest(text []byte) string {
	sum := sha1.Sum(text)
	return hex.EncodeToString(sum[:])
}

// run runs the script of EVAL and similar commands. In a log, Args[1] is the output of Logged.
func run(space *cache.Space, c *cache.Call) {
	e, ok := (*space.Attachment(c)).(*Engine)
	if !ok { // the space is a cache.Draft
		c.Reply.Error("ORIGIN refused: a transaction that writes through cannot run a script with keys")
		return
	}
	e = e.forCall(c)
	script, invocation := Of(c.Cmd)
	var conditions Conditions
	e.logged = e.store.Logged.Load() && (script == nil || c.Cmd.Flags&cache.Write != 0)
	switch {
	case script == nil: // the call is from a log
		var err error
		var sent []byte
		conditions, sent = Unseal(c.Args[1])
		if script, err = e.store.received(c.Cmd, sent); err != nil {
			c.Reply.Error(err.Error())
			return
		}
		c.Roamed = !script.Confined
	case !e.logged && e.store.runs.interrupted.Load():
		c.Reply.Error("ERR " + errInterrupted.Error())
		return
	case invocation != nil && !e.legacy:
		conditions = invocation.Conditions
	}
	conditions.anchored = conditions.anchored || hasAnchor(c.Args)
	if e.invocation, e.conditions = invocation, conditions; invocation != nil {
		invocation.Trace, invocation.Denials, invocation.traced = nil, nil, 0 // the call may run again
		invocation.Audited = nil
	}
	in := inputOf(c.Args)
	if conditions.anchored {
		in.keys = nil
	}
	e.run(space, c, script, in.keys, in.arguments)
}

// forCall returns the engine that runs a call.
func (e *Engine) forCall(c *cache.Call) *Engine {
	if !c.Below(4) {
		return e
	}
	return e.legacyEngine()
}

// legacyEngine returns the engine for calls below level 4.
func (e *Engine) legacyEngine() *Engine {
	if e.forLegacy == nil {
		e.forLegacy = &Engine{store: e.store, sharded: e.sharded, number: e.number, legacy: true}
	}
	return e.forLegacy
}

// release forgets the values of the script, which may be large.
func (e *Engine) release() {
	e.space, e.call, e.keyNames, e.arguments = nil, nil, nil, nil
	e.invocation, e.conditions, e.guard, e.listed, e.scan = nil, Conditions{}, guard{}, nil, iteration{}
	*e.keysPlace, *e.argvPlace = lua.Nil, lua.Nil
	e.state.Release()
	clear(e.args)
	clear(e.keys)
	e.args, e.keys = e.args[:0], e.keys[:0]
	e.reply.Recycle()
	if cap(e.args) > maxKept || cap(e.keys) > maxKept || max(cap(e.flat), cap(e.digits)) > 64*maxKept {
		e.args, e.keys, e.flat, e.digits = nil, nil, nil, nil
	}
}

const maxKept = 1 << 10 // arguments and keys of the largest command whose memory is used again

// wholeScoresLevel is the feature level from which a script sees all digits of a score from 2^52 to 2^62.
const wholeScoresLevel = 13

// run runs a script for a call, and appends its reply.
func (e *Engine) run(space *cache.Space, c *cache.Call, script *Script, keys, arguments [][]byte) {
	if e.state == nil {
		e.start()
	}
	e.showVersion(!c.Below(versionLevel))
	e.reply.ShortDoubles = c.Below(wholeScoresLevel)
	e.space, e.call, e.calls, e.db, e.reads = space, c, 0, c.DB, c.Cmd.Flags&cache.ReadOnly != 0 || script.flags&noWrites != 0
	e.marks = c.Marks&^cache.Remembers | cache.Scripted | cache.Unlimited // see admitWrite
	e.logged = e.logged && !e.reads
	e.writes, e.needsRoom, e.hasRead = e.logged, script.flags&declared == 0, false
	e.script = script
	e.guard = e.guardOf(&e.conditions)
	e.countsLater = e.countsForReply(script)
	e.reply.Proto, e.mayCount = 2, script.facts.queries != nil && !e.countsLater
	e.keyNames, e.arguments, e.micros, e.removed = keys, arguments, 0, 0
	e.bound(script)
	e.beginSweep()
	e.beginGrowth()
	results, err := e.execute(script)
	longest := e.endGrowth()
	script.ran(c, e.steps()+e.removed*removalSteps) // the reply's work depends on the client
	if e.trial != nil {
		e.trial.end(err)
	}
	fault := ""
	if e.sweep != nil {
		fault = e.endSweep(results, err != nil)
	}
	from := c.Reply.Mark()
	if fault != "" {
		c.Reply.Error(fault)
	} else if err != nil {
		c.Reply.Error(cmp.Or(e.tooNew, failure(err.(*lua.Error), script.Digest)))
	} else if len(results) == 0 {
		c.Reply.Null()
	} else {
		if e.countsLater {
			results[0] = e.counted(results[0])
		}
		appendResult(e.state, c.Reply, results[0], e.reply.Proto == 3, longest)
	}
	e.settleErrors(c.Reply, from)
	if e.hasRead {
		e.rememberKeys()
	}
	if e.long.call != nil {
		e.store.runs.end(e)
	}
	e.script, e.running, e.tooNew = nil, "", ""
	e.release()
}

// execute runs the program or the function of the call that the engine has been given.
func (e *Engine) execute(script *Script) ([]lua.Value, error) {
	e.waived, e.discount = 0, usualDiscount
	seed := uint32(e.call.Seed >> 32)
	if script.library == nil {
		return e.state.Run(script.program, seed, e.budget(), e.prepare)
	}
	e.running = script.Digest
	return e.runFunction(script, seed)
}

// rememberKeys notes that the client may keep copies of all keys in KEYS. The call lacks them if the script may use all keys.
func (e *Engine) rememberKeys() {
	for _, name := range e.keyNames {
		e.space.Remember(e.call.Client, e.key(name))
	}
}

// runFunction runs a function of a library.
func (e *Engine) runFunction(script *Script, seed uint32) ([]lua.Value, error) {
	defer func() {
		clear(e.registered)
		clear(e.names)
		e.registered, e.lists = e.registered[:0], [2]lua.Value{}
	}()
	if !e.call.Below(instanceLevel) {
		return e.runInstance(script, seed)
	}
	return e.state.RunFunction(script.library.program, e.register, seed, e.budget(), e.choose)
}

// chooseFunction returns the function that runs, and the lists of its keys and arguments.
func (e *Engine) chooseFunction(t *lua.Thread) (f lua.Value, lists []lua.Value, err error) {
	for i := range e.registered {
		if e.registered[i].name == e.running {
			f = e.registered[i].callback
		}
	}
	lists, err = e.functionLists(t)
	return f, lists, err
}

// functionLists begins a call, and returns the lists of its keys and arguments.
func (e *Engine) functionLists(t *lua.Thread) ([]lua.Value, error) {
	e.randomize()
	keys, err := t.NewList(e.keyNames)
	if err != nil {
		return nil, err
	}
	arguments, err := t.NewList(e.arguments)
	if err != nil {
		return nil, err
	}
	e.lists = [2]lua.Value{keys.Value(), arguments.Value()}
	return e.lists[:], nil
}

// setLists sets KEYS and ARGV.
func (e *Engine) setLists(t *lua.Thread) error {
	e.randomize()
	keys, err := t.NewList(e.keyNames)
	if err != nil {
		return err
	}
	arguments, err := t.NewList(e.arguments)
	if err != nil {
		return err
	}
	*e.keysPlace, *e.argvPlace = keys.Value(), arguments.Value()
	return nil
}

// failure returns the reply of a script that has ended with an error. name is that of the script.
func failure(err *lua.Error, name string) string {
	text := errorText(err)
	if err.Line != 0 {
		text += " script: " + name + ", on " + err.Source + ":" + strconv.Itoa(err.Line) + "."
	}
	return text
}

// errNoText is the reply to a script that ends with a table without a text. Redis 7.0 crashes then, and this is the reply of later versions.
const errNoText = "ERR unknown error"

// errorText returns the text of an error with its code. As in Redis, it ends at a zero byte.
func errorText(err *lua.Error) string {
	text := "ERR " + err.Value.String()
	if table, ok := err.Value.Table(); ok {
		if text, ok = table.Field("err").ToText(); !ok {
			return errNoText
		}
	}
	text, _, _ = strings.Cut(text, "\x00")
	return text
}
