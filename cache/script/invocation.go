package script

import (
	"bytes"
	"sync/atomic"

	"duva/cache"
)

// Invocation is a call of a script that has Conditions, or whose client wants to know what the script does. Other calls need none: see
// [Script.Row].
//
// It belongs to the owner of the cache.Call that has its row.
type Invocation struct {
	Script     *Script
	Conditions Conditions
	Tracks     bool // the client keeps copies of the keys that the script reads: see cache.Remembers
	Traces     bool // the script fills Trace

	Trace   []Traced // the commands that have run, in their order
	Denials []Denial // the commands that the user was not allowed to run

	Audits  []bool    // by the ID of a command: whether Audited gets it; nil: none
	Audited []Audited // in their order

	traced int // bytes in Trace
	row    cache.Command
	shared *cache.Command // of which row is a copy
}

// Traced is a command that a script has run.
type Traced struct {
	Cmd  *cache.Command
	Args [][]byte
	DB   int
}

// Limits of an Invocation. It leaves out further commands and denials.
const (
	maxTrace   = 16 << 20 // bytes
	maxDenials = 16
)

// Row is [Script.Row] for the invocation.
func (in *Invocation) Row(of *cache.Command, form Form) *cache.Command {
	in.shared = in.Script.Row(of, form)
	in.row = *in.shared
	in.row.Handler = in
	return &in.row
}

// Shared returns a row that is the same for all calls of a script. For the row of another command, it returns that row.
func Shared(row *cache.Command) *cache.Command {
	if in, ok := row.Handler.(*Invocation); ok {
		return in.shared
	}
	return row
}

// Of returns the script that a row runs, and its invocation if it has one. Both are nil if the row is not from a method Row.
func Of(row *cache.Command) (*Script, *Invocation) {
	switch h := row.Handler.(type) {
	case *Script:
		return h, nil
	case *Invocation:
		return h.Script, h
	}
	return nil, nil
}

// sealed is the last result of Logged or LoggedBeside for a script.
type sealed struct {
	conditions Conditions
	sent       []byte
}

// Logged returns the first argument with which a log repeats a call: the output of [Script.Sent] with the conditions of the call. It
// returns nil if the call runs no script.
func Logged(c *cache.Call) []byte {
	s, _ := Of(c.Cmd)
	if s == nil {
		return nil
	}
	return seal(c, s.Sent(), &s.sealed)
}

// LoggedBeside is Logged for a call whose Source the log has: only its conditions, and the name of its function.
func LoggedBeside(c *cache.Call) []byte {
	s, _ := Of(c.Cmd)
	return seal(c, s.name, &s.sealedName)
}

// seal puts the conditions of a call before an argument. memo has the last result for this argument.
func seal(c *cache.Call, arg []byte, memo *atomic.Pointer[sealed]) []byte {
	var conditions Conditions
	if _, in := Of(c.Cmd); in != nil {
		conditions = in.Conditions
	}
	conditions.anchored = hasAnchor(c.Args)
	if conditions == (Conditions{}) || c.Below(4) {
		return arg
	}
	if last := memo.Load(); last != nil && last.conditions == conditions {
		return last.sent
	}
	last := &sealed{sent: conditions.Seal(arg)}
	last.conditions, _ = Unseal(last.sent) // those of the call may alias the buffer of a connection
	memo.Store(last)
	return last.sent
}

// trace notes a command that is about to run.
func (in *Invocation) trace(cmd *cache.Command, args [][]byte, db int) {
	const overhead = 48 // bytes for an argument
	for _, arg := range args {
		in.traced += overhead + len(arg)
	}
	if in.traced > maxTrace {
		return
	}
	copies := make([][]byte, len(args))
	for i, arg := range args {
		copies[i] = bytes.Clone(arg)
	}
	in.Trace = append(in.Trace, Traced{cmd, copies, db})
}

// deny notes that the user may not run a command.
func (in *Invocation) deny(d Denial) {
	if len(in.Denials) < maxDenials {
		in.Denials = append(in.Denials, d)
	}
}
