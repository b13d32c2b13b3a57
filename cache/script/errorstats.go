package script

import (
	"bytes"

	"duva/cache"
	"duva/resp"
)

// noteError records the code (first word) of a command's error. Counting is deferred until the next error or the end of
// the script, because an error that becomes the script's reply is counted there and must not be counted twice.
func (e *Engine) noteError(code []byte) {
	if len(e.errorCode) > 0 && e.store.CountError != nil && e.marks&cache.Unheard == 0 {
		e.store.CountError(e.errorCode)
	}
	e.errorCode = append(e.errorCode[:0], code...)
}

// noteFailure calls noteError if the last command replied with an error.
func (e *Engine) noteFailure() {
	var start resp.Mark
	if e.reply.Failed(start, e.reply.Mark()) {
		e.noteError(e.reply.Code(start))
	}
}

// settleErrors counts the script's last error, unless it is also the script's reply. The argument from marks the start
// of that reply.
func (e *Engine) settleErrors(reply *resp.Reply, from resp.Mark) {
	if len(e.errorCode) == 0 {
		return
	}
	if reply.Failed(from, reply.Mark()) && bytes.Equal(reply.Code(from), e.errorCode) {
		e.errorCode = e.errorCode[:0]
	}
	e.noteError(nil)
}
