package script

import (
	"bytes"
	"sync/atomic"

	"duva/cache"
)

// Invocation holds per-call state, such as a script's Conditions and the commands that were traced or audited. Most
// calls don't need one, and use [Script.Row] instead.
//
// A row is the *cache.Command that a cache.Call runs. Only the current owner of that call may access its Invocation.
type Invocation struct {
	Script     *Script
	Conditions Conditions
	Tracks     bool // the client caches the keys that the script reads; see cache.Remembers
	Traces     bool // record commands in Trace

	Trace   []Traced // the commands that ran, in order
	Denials []Denial // the commands that the user was not allowed to run

	Audits  []bool    // which commands to record in Audited, by command ID; nil for none
	Audited []Audited // in call order

	traced int // bytes in Trace
	row    cache.Command
	shared *cache.Command // the result of Script.Row, which the row field is copied from
}

// Traced is a command that a script has run.
type Traced struct {
	Cmd  *cache.Command
	Args [][]byte
	DB   int
}

// Limits on an Invocation. Further commands and denials are not recorded.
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

// Shared returns the row that all calls of a script share, given an Invocation's row. Other rows are returned as is.
func Shared(row *cache.Command) *cache.Command {
	if in, ok := row.Handler.(*Invocation); ok {
		return in.shared
	}
	return row
}

// Of returns the script that row runs, and its invocation if it has one. Both are nil unless row came from Script.Row
// or Invocation.Row.
func Of(row *cache.Command) (*Script, *Invocation) {
	switch h := row.Handler.(type) {
	case *Script:
		return h, nil
	case *Invocation:
		return h.Script, h
	}
	return nil, nil
}

// sealed caches the last result of Logged or LoggedWithoutSource for a script.
type sealed struct {
	conditions Conditions
	sent       []byte
}

// Logged returns the first argument to store in the log for a call: the result of [Script.Sent], sealed with the call's
// conditions. It returns nil if c is not a script call.
func Logged(c *cache.Call) []byte {
	s, _ := Of(c.Cmd)
	if s == nil {
		return nil
	}
	return seal(c, s.Sent(), &s.sealed)
}

// LoggedWithoutSource is like Logged, for a call whose Source the log already has. It encodes only the conditions and
// the function name.
func LoggedWithoutSource(c *cache.Call) []byte {
	s, _ := Of(c.Cmd)
	return seal(c, s.name, &s.sealedName)
}

// seal prepends the conditions of c to arg. memo caches the last result for arg.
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
	last.conditions, _ = Unseal(last.sent) // the call's own conditions may alias a connection buffer
	memo.Store(last)
	return last.sent
}

// trace records a command that is about to run.
func (in *Invocation) trace(cmd *cache.Command, args [][]byte, db int) {
	const overhead = 48 // bytes per argument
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

// deny records an ACL denial.
func (in *Invocation) deny(d Denial) {
	if len(in.Denials) < maxDenials {
		in.Denials = append(in.Denials, d)
	}
}
