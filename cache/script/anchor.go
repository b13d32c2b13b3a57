package script

import (
	"bytes"
	"errors"
	"slices"

	"duva/cache"
	"duva/cache/script/lua"
	"duva/resp"
)

// A call without KEYS cannot be routed to a shard. To route it anyway, a scout (a dry run with no side effects) runs
// the script until it first uses a key. That key is the anchor, and the call is rewritten to declare it:
//
//	EVALSHA digest 0 news   ->   EVALSHA \x7fdigest 1 {channel:news} news
//
// The call is then redirected, forwarded, queued and logged like any other, but the script does not see the anchor in
// KEYS. If the anchor is wrong, the script gets the error for a non-local key, as it would have without an anchor.
//
// If the script scans before it uses a key, the scout continues as if the keyspace were empty; see Plan.

// anchorMark prefixes the first argument of an anchored call. No script, digest or function name can start with this
// byte. A client gains nothing by forging it, because the anchor is checked like any declared key.
const anchorMark = 0x7f

// scoutSteps is a scout's step budget, plus one step per byte of ARGV. It is small because a scout blocks the other
// clients on its thread. A script that needs more steps to reach its first key gets no anchor.
const scoutSteps = 100_000

// scout holds the state of a dry run that looks for a script's first key.
type scout struct {
	steps  int64
	anchor []byte // nil until a key is found
	ended  bool

	pattern   []byte // pattern of the first scan, or nil if there was none
	scattered bool   // a scan pattern has no hash tag, or a different one than the first
	resumes   bool   // a scan started from a nonzero cursor
	publishes bool
}

// Plan describes how to route a call without KEYS in a sharded cluster. It is empty if the scout found no way to do so.
type Plan struct {
	Anchor  []byte // the first key used, unless the script scans before that
	Pattern []byte // a scan pattern that can serve as the anchor, because all scans use its hash tag
	Sweep   *Sweep // set only if the script may write, and uses no key when its scans find nothing
	// Scans is set if the script scans before it uses a key, and all of those scans start at cursor 0. It can then
	// become a SingleSweep.
	Scans bool

	publishes bool
}

var errScouted = errors.New("the scout has ended")

// Anchored rewrites a call without KEYS to declare its anchor. It returns nil if it finds no anchor. It is safe for
// concurrent use.
func (s *Store) Anchored(script *Script, args [][]byte, micros int64) [][]byte {
	if anchor := s.Plan(script, args, micros, 2).Anchor; anchor != nil {
		return WithAnchor(args, anchor)
	}
	return nil
}

// Plan dry-runs a call without KEYS. proto is the client's RESP version. It is safe for concurrent use.
func (s *Store) Plan(script *Script, args [][]byte, micros int64, proto int8) Plan {
	return s.scout(script, args[3:], micros, proto)
}

func (s *Store) scout(script *Script, arguments [][]byte, micros int64, proto int8) Plan {
	if script.Confined {
		return Plan{}
	}
	e, ok := s.scouts.Get().(*Engine)
	if !ok {
		e = newScout(s.Table)
	}
	defer s.scouts.Put(e)
	return e.plan(script, arguments, micros, proto)
}

// WithAnchor rewrites a call without KEYS to declare anchor as its only key.
func WithAnchor(args [][]byte, anchor []byte) [][]byte {
	return slices.Concat([][]byte{args[0], marked(args[1]), []byte("1"), anchor}, args[3:])
}

func marked(name []byte) []byte { return slices.Concat([]byte{anchorMark}, name) }

// hasAnchor reports whether args, the arguments of EVAL or a related command, were rewritten by WithAnchor.
func hasAnchor(args [][]byte) bool {
	return len(args) > 3 && len(args[1]) > 0 && args[1][0] == anchorMark && string(args[2]) == "1"
}

// NameIn returns the script source, digest or function name in a call, without any anchorMark.
func NameIn(args [][]byte) []byte {
	if hasAnchor(args) {
		return args[1][1:]
	}
	return args[1]
}

// TextFor returns the script source to substitute for the digest in args, keeping any anchorMark.
func (s *Script) TextFor(args [][]byte) []byte {
	if hasAnchor(args) {
		return marked(s.Text)
	}
	return s.Text
}

// ClientArgs returns the arguments of any call as the client sent them, that is, without an anchor.
func ClientArgs(c *cache.Call) [][]byte {
	s, _ := Of(c.Cmd)
	if s == nil && c.Cmd.Scope != cache.ScopeScript || !hasAnchor(c.Args) {
		return c.Args
	}
	return slices.Concat([][]byte{c.Args[0], NameIn(c.Args), []byte("0")}, c.Args[4:])
}

// newScout returns an engine for dry runs. It has no keys and an empty store, so it neither logs nor counts anything.
func newScout(table *cache.Table) *Engine {
	e := &Engine{store: &Store{Table: table}, scout: new(scout), bounded: true}
	e.start()
	e.state.Pause = func() error {
		if e.scout.ended {
			return errScouted
		}
		return nil
	}
	return e
}

// plan dry-runs a script on a scout engine. Reporting script errors is left to the real run.
func (e *Engine) plan(script *Script, arguments [][]byte, micros int64, proto int8) (plan Plan) {
	defer e.release()
	*e.scout = scout{steps: scoutSteps}
	for _, argument := range arguments {
		e.scout.steps += int64(len(argument))
	}
	e.call, e.arguments, e.micros, e.reply.Proto = new(cache.Call), arguments, max(1, micros), 2
	results, err := e.execute(script)
	seen := e.scout
	if seen.pattern == nil {
		return Plan{Anchor: seen.anchor}
	}
	plan.Scans = !seen.resumes
	plan.publishes = seen.publishes
	complete := !seen.ended && e.state.StepsLeft() > 0
	if !seen.scattered && (complete || seen.anchor != nil) {
		plan.Pattern = seen.pattern
	}
	mayWrite := !script.reads && script.flags&noWrites == 0
	if complete && mayWrite && !seen.resumes && !seen.publishes {
		plan.Sweep = &Sweep{blank: e.scoutedResult(script, results, err, proto), proto: proto}
	}
	return plan
}

// scoutedResult returns the reply of a script whose dry run completed.
func (e *Engine) scoutedResult(script *Script, results []lua.Value, err error, proto int8) resp.Value {
	out := resp.Reply{Proto: proto}
	switch {
	case err != nil:
		out.Error(failure(err.(*lua.Error), script.Digest))
	case len(results) == 0:
		out.Null()
	default:
		appendResult(e.state, &out, results[0], e.reply.Proto == 3, e.scout.steps)
	}
	v, _ := packedReply(&out)
	return v
}

// scoutScan records a KEYS or SCAN, and replies as if the keyspace were empty.
func (e *Engine) scoutScan(cmd *cache.Command, args [][]byte) {
	seen, pattern := e.scout, patternOf(cmd, args)
	if seen.pattern == nil {
		seen.pattern = append([]byte{}, pattern...)
	}
	tag := leadingTag(pattern)
	seen.scattered = seen.scattered || tag == nil || !bytes.Equal(tag, leadingTag(seen.pattern))
	seen.resumes = seen.resumes || cursorOf(cmd, args) != "0"
	if hasCursor(cmd) {
		e.reply.Array(2)
		e.reply.BulkString("0")
	}
	e.reply.Array(0)
}

// scoutCommand replaces Engine.do in a dry run. It stops the script at the first command that uses a key or needs a
// real server.
func (e *Engine) scoutCommand(cmd *cache.Command, args [][]byte) {
	switch cmd.Name {
	case "ping", "echo", "time", "wait", "cluster|keyslot":
		e.treatments[cmd.ID].own(e, args, &e.reply)
	case "select":
		e.reply.OK()
	case "publish", "spublish":
		e.scout.publishes = true
		e.reply.Int(0)
	case "keys", "scan":
		e.scoutScan(cmd, args)
	default:
		if keys, _ := cmd.CountKeys(args); keys > 0 {
			e.scout.anchor = append([]byte{}, args[cmd.KeyAt(args, 0)]...)
		}
		e.scout.ended = true
		e.state.Check()
	}
}
