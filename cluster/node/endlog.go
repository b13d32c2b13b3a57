package node

import (
	"fmt"
	"time"

	"duva/actor"
	"duva/cluster/internal/commit"
)

// CONFIG SET appendonly no ends the log of a running node. After a crash at any step, the next start has all writes
// that were acknowledged before the command.
//
//  1. The node writes a dump, while clients continue to write.
//  2. Writes pause, and the log is marked as void. From now on a start loads the dump.
//  3. When no entry is in flight, writes resume without the journal. It returns the rounds that were planned before.
//  4. When no snapshot is being written, the log is closed and deleted, and the command replies.

// endingJournal is a Journal that can end while its node runs. The node calls the methods in this order.
type endingJournal interface {
	// Void makes the next start ignore the log. It waits for the disk. After an error the log is still valid.
	Void() error
	// Retire allows no further snapshot, and reports whether the last one has ended.
	Retire() bool
	// End closes the log, and then calls done in a turn of any actor.
	End(done func())
	// Delete deletes the files. It waits for the disk.
	Delete() error
}

// logEnd is one run through these steps.
type logEnd struct {
	*nodeActor
	log   endingJournal
	reply func(error)
}

// endLog begins the steps, and calls reply with their result.
func (a *nodeActor) endLog(reply func(error)) {
	a.logStart.ending = true
	e := &logEnd{a, a.node.ports.Journal.(endingJournal), reply}
	a.saveSoon(func(err error) {
		if err != nil {
			e.keep(err)
			return
		}
		e.after(0, e.void)
	})
}

// after runs a step after a pause, while all actors are held.
func (e *logEnd) after(pause time.Duration, step func()) {
	new(actor.Hold).StartAfter(e.node.sys, pause, step, e.node.tokens...)
}

// onDisk lets the fileWorker run a task, and passes the result to the next step.
func (e *logEnd) onDisk(task func() error, next func(error)) {
	done := func(err error) { e.after(0, func() { next(err) }) }
	e.node.withFiles(func() { done(task()) }, done)
}

func (e *logEnd) void() {
	e.hush(1)
	e.onDisk(e.log.Void, func(err error) { // earlier changes of definitions have passed the fileWorker by then
		if err != nil {
			e.hush(-1)
			e.keep(err)
			return
		}
		e.bypass()
	})
}

func (e *logEnd) bypass() {
	n, j := e.node, e.node.journal
	j.turn(false) // returns the writes that are in no entry
	if j.Writing() || j.Writes() > 0 {
		e.after(retryPeriod, e.bypass)
		return
	}
	j.Lead(false)
	moveWaiters(&j.queues, &n.queues)
	n.ports.Journal = nil
	n.shared.SetLogged(false)
	cfg := *n.Config()
	cfg.AppendOnly = false
	n.apply(&cfg)
	e.hush(-1)
	e.retire()
}

func (e *logEnd) retire() {
	const snapshotPeriod = 100 * time.Millisecond
	if !e.log.Retire() {
		e.after(snapshotPeriod, e.retire)
		return
	}
	e.log.End(func() { e.onDisk(e.deleteFiles, e.deleted) })
}

func (e *logEnd) deleteFiles() error {
	if err := e.log.Delete(); err != nil {
		return err
	}
	return e.node.removeDefinitions()
}

// deleted prepares the journal for another log, and replies.
func (e *logEnd) deleted(err error) {
	j := e.node.journal
	j.turn(false)
	j.Pipeline = commit.Pipeline{}
	j.Number, j.failed = Whole, false
	j.start(&j.executor, j)
	e.node.ports.Logger.Info("the log has ended; a start loads the dump")
	if err != nil {
		err = fmt.Errorf("the log has ended and the dump has the keys, but files remain until the next start: %w", err)
	}
	e.logStart.ending = false
	e.reply(err)
}

// keep replies that the log cannot end.
func (e *logEnd) keep(err error) {
	e.logStart.ending = false
	e.reply(fmt.Errorf("no dump can replace the log, so it continues; any other settings have changed: %w", err))
}
