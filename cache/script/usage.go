package script

import "duva/cache"

// Reads are not logged, so replicas cannot agree on when or how often a key was used. If OBJECT IDLETIME were based on
// the last write, scripts would delete keys that clients still read, and an error could abort a script between two
// writes. So OBJECT IDLETIME and OBJECT FREQ return 0 in a logged script, and the operator gets a warning.

const (
	usageWarning = "OBJECT IDLETIME and OBJECT FREQ return 0 in a script that may write, because the log has no " +
		"reads. Ask with the command itself or with EVAL_RO, and write in a second call"

	logWarning                     = 3         // the log level to pass to Store.Log
	usageWarningPause cache.Millis = 3_600_000 // minimum interval between an engine's warnings
)

// unknownUsage implements OBJECT IDLETIME key and OBJECT FREQ key for logged scripts.
func unknownUsage(e *Engine, c *cache.Call) {
	if e.store.Log != nil && e.marks&cache.Unheard == 0 && c.Now >= e.warnsFrom {
		e.warnsFrom = c.Now + usageWarningPause
		e.store.Log(logWarning, usageWarning)
	}
	constant(0)(e, c)
}
