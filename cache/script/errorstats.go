package script

import (
	"bytes"

	"duva/cache"
	"duva/resp"
)

// noteError notes the first word of a command's error. It is counted only at the next error or at the end of the
// script, because an error that becomes the script's reply is counted as that, and must not count twice.
func (e *Engine) noteError(code []byte) {
	if len(e.errorCode) > 0 && e.store.CountError != nil && e.marks&cache.Unheard == 0 {
		e.store.CountError(e.errorCode)
	}
	e.errorCode = append(e.errorCode[:0], code...)
}

// noteFailure is noteError for the reply of the last command.
func (e *Engine) noteFailure() {
	var start resp.Mark
	if e.reply.Failed(start, e.reply.Mark()) {
		e.noteError(e.reply.Code(start))
	}
}

// settleErrors counts the last error of a script, unless that is its reply, which begins at from.
func (e *Engine) settleErrors(reply *resp.Reply, from resp.Mark) {
	if len(e.errorCode) == 0 {
		return
	}
	if reply.Failed(from, reply.Mark()) && bytes.Equal(reply.Code(from), e.errorCode) {
		e.errorCode = e.errorCode[:0]
	}
	e.noteError(nil)
}
