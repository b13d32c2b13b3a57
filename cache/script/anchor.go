package script

import (
	"errors"
	"slices"

	"duva/cache"
)

// A call without KEYS names no shard. So a scout runs it without any effect up to its first key, the anchor, and the
// call is rewritten to declare that key:
//
//	EVALSHA digest 0 news   ->   EVALSHA \x7fdigest 1 {channel:news} news
//
// From there on it is redirected, forwarded, queued and logged like any other call. Only the script does not see the
// anchor in KEYS. A wrong anchor costs the error for a key of another shard, which the call would also get without one.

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
}

var errScouted = errors.New("the scout has ended")

// Anchored returns a call that has no KEYS with its anchor, or nil if it finds none. Any goroutine may call it.
func (s *Store) Anchored(script *Script, args [][]byte, micros int64) [][]byte {
	if script.Confined {
		return nil
	}
	e, ok := s.scouts.Get().(*Engine)
	if !ok {
		e = newScout(s.Table)
	}
	defer s.scouts.Put(e)
	anchor := e.findAnchor(script, args[3:], micros)
	if anchor == nil {
		return nil
	}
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

// findAnchor returns the first key that a script uses, or nil. The real run reports the errors of the script.
func (e *Engine) findAnchor(script *Script, arguments [][]byte, micros int64) []byte {
	defer e.release()
	*e.scout = scout{steps: scoutSteps}
	for _, argument := range arguments {
		e.scout.steps += int64(len(argument))
	}
	e.call, e.arguments, e.micros, e.reply.Proto = new(cache.Call), arguments, max(1, micros), 2
	_, _ = e.execute(script)
	return e.scout.anchor
}

// scoutCommand stands in for Engine.do. It ends the script at a key, or at a command whose reply needs a server.
func (e *Engine) scoutCommand(cmd *cache.Command, args [][]byte) {
	switch cmd.Name {
	case "ping", "echo", "time", "wait", "cluster|keyslot":
		e.treatments[cmd.ID].own(e, args, &e.reply)
	case "select":
		e.reply.OK()
	case "publish", "spublish":
		e.reply.Int(0)
	default:
		if keys, _ := cmd.CountKeys(args); keys > 0 {
			e.scout.anchor = append([]byte{}, args[cmd.KeyAt(args, 0)]...)
		}
		e.scout.ended = true
		e.state.Check()
	}
}
