package script

import (
	"bytes"
	"errors"
	"slices"

	"duva/cache"
	"duva/cache/lua"
	"duva/resp"
)

// A call without KEYS names no shard. So a scout runs it without any effect up to its first key, the anchor, and the
// call is rewritten to declare that key:
//
//	EVALSHA digest 0 news   ->   EVALSHA \x7fdigest 1 {channel:news} news
//
// From there on it is redirected, forwarded, queued and logged like any other call. Only the script does not see the
// anchor in KEYS. A wrong anchor costs the error for a key of another shard, which the call would also get without one.
//
// If the script scans before it uses a key, the scout continues as if there were no keys: see Plan.

// anchorMark begins the first argument of a call with an anchor. No program, digest or name of a function begins with
// it. A client that sends it gains nothing, because the anchor is checked like any declared key.
const anchorMark = 0x7f

// scoutSteps is the budget of a scout, beside one step for each byte of ARGV. It is small, because the scout delays the
// other clients of its thread. A script that needs more to reach a key gets no anchor.
const scoutSteps = 100_000

// scout is the state of an engine that looks for anchors.
type scout struct {
	steps  int64
	anchor []byte // nil: none has been found
	ended  bool

	pattern   []byte // of the first scan; nil: there has been none
	scattered bool   // the scans have no common hash tag
	resumes   bool   // a scan has begun with another cursor than 0
	publishes bool
}

// Plan says where a call without KEYS can run in a sharded cluster. If it is empty, the call cannot use keys.
type Plan struct {
	Anchor  []byte // the first key, if the script does not scan before it
	Pattern []byte // can be the anchor, because all scans are for its hash tag
	Sweep   *Sweep // is set if the script may write, but does nothing unless its scans find keys
	Scans   bool   // the script begins with a scan, so it can become a SingleSweep

	publishes bool
}

var errScouted = errors.New("the scout has ended")

// Anchored returns a call that has no KEYS with its anchor, or nil if it finds none. Any goroutine may call it.
func (s *Store) Anchored(script *Script, args [][]byte, micros int64) [][]byte {
	if anchor := s.Plan(script, args, micros, 2).Anchor; anchor != nil {
		return WithAnchor(args, anchor)
	}
	return nil
}

// Plan scouts a call that has no KEYS, for a client with a version of RESP. Any goroutine may call it.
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

// WithAnchor returns a call that has no KEYS with an anchor.
func WithAnchor(args [][]byte, anchor []byte) [][]byte {
	return slices.Concat([][]byte{args[0], marked(args[1]), []byte("1"), anchor}, args[3:])
}

func marked(name []byte) []byte { return slices.Concat([]byte{anchorMark}, name) }

// hasAnchor reports whether the arguments of EVAL or a similar command are a result of Anchored.
func hasAnchor(args [][]byte) bool {
	return len(args) > 3 && len(args[1]) > 0 && args[1][0] == anchorMark && string(args[2]) == "1"
}

// NameIn returns the text, digest or name of a function in a call, which may have an anchor.
func NameIn(args [][]byte) []byte {
	if hasAnchor(args) {
		return args[1][1:]
	}
	return args[1]
}

// TextFor returns the argument that replaces the digest in a call of the script, which may have an anchor.
func (s *Script) TextFor(args [][]byte) []byte {
	if hasAnchor(args) {
		return marked(s.Text)
	}
	return s.Text
}

// ClientArgs returns the arguments of any call as its client has sent them, that is without an anchor.
func ClientArgs(c *cache.Call) [][]byte {
	s, _ := Of(c.Cmd)
	if s == nil && c.Cmd.Scope != cache.ScopeScript || !hasAnchor(c.Args) {
		return c.Args
	}
	return slices.Concat([][]byte{c.Args[0], NameIn(c.Args), []byte("0")}, c.Args[4:])
}

// newScout returns an engine without keys. It has an empty store, so it neither logs nor counts anything.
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

// plan runs a script in a scout. The real run reports the errors of the script.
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
		plan.Sweep = &Sweep{blank: e.scoutedResult(script, results, err, proto)}
	}
	return plan
}

// scoutedResult returns the reply of a script that a scout has run to its end.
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
	v, _, _ := resp.Decode(out.AppendTo(nil))
	return v
}

// scoutScan answers KEYS or SCAN without any keys.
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

// scoutCommand stands in for Engine.do. It ends the script at a key, or at a command whose reply needs a server.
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
