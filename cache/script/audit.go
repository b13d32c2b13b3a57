package script

import (
	"bytes"

	"duva/cache"
)

// Audited is an audit log record for a command that a script called.
type Audited struct {
	Traced
	Outcome Outcome
}

// Limits on Invocation.Audited. Anything beyond them is dropped.
const (
	maxAuditedAlike = 16 // calls of one command with the same outcome
	maxAuditedArgs  = 8
	maxAuditedBytes = 256 // per argument
)

// audit records the current command if the invocation audits it.
func (e *Engine) audit(cmd *cache.Command, outcome Outcome) {
	in := e.invocation
	if in == nil || in.Audits == nil || !in.Audits[cmd.ID] {
		return
	}
	alike := 0
	for _, a := range in.Audited {
		if a.Cmd.ID == cmd.ID && a.Outcome == outcome {
			alike++
		}
	}
	if alike == maxAuditedAlike {
		return
	}
	var args [][]byte
	for _, arg := range e.args[:min(len(e.args), maxAuditedArgs)] {
		args = append(args, bytes.Clone(arg[:min(len(arg), maxAuditedBytes)]))
	}
	in.Audited = append(in.Audited, Audited{Traced{cmd, args, e.db}, outcome})
}
