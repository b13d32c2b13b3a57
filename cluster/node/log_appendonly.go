package node

import (
	"errors"
	"fmt"
	"time"

	"duva/cache"
	"duva/cluster/commit"
	"duva/cluster/node/waiting"
	"duva/cluster/session"
	"duva/config"
	"duva/persist/datadir"
)

// CONFIG SET appendonly yes starts a write-ahead log on a running standalone node without origins. The journal actor
// exists from startup, because the list of tokens cannot change, but it is idle until then. The command holds all
// actors, and from that instant on, all writes go through the journal. Writes that were already on their way to the
// shard actors are returned to their clients, which resend them to the journal (see bypassesLog). The first snapshot
// adds the existing keys to the log while clients keep writing. The log is then complete, and the command replies.

// BeginLog creates a log for a running node, using the settings in cfg. From then on, the log calls the node just like
// one that existed at startup. It calls snapshotted, on any goroutine, after each attempt to write its first snapshot.
// On error, no log is created.
type BeginLog func(cfg *config.Config, snapshotted func(error)) (Journal, error)

// logStart is the state of a log that CONFIG SET has started. It is owned by the node actor.
type logStart struct {
	incomplete bool
	ending     bool          // see logEnd
	waiting    []func(error) // called with the next snapshot's result; at most one per client
}

// firstSnapshot is the result of an attempt to complete a new log.
type firstSnapshot struct{ err error }

func (firstSnapshot) toNode() {}

const appendOnlyFailed = "CONFIG SET failed (possibly related to argument 'appendonly') - "

// refusesAppendOnly returns an error if appendonly cannot be changed now. The error suggests what to do instead.
func (a *nodeActor) refusesAppendOnly(begin bool) error {
	var reason string
	switch n := a.node; {
	case n.Clustered():
		reason = "a member of a cluster always has a log. With CONFIG SET fsync no, writes do not wait for the disk"
	case a.logStart.ending:
		reason = "an earlier command is still ending the log: try again when it has replied"
	case !begin && a.logStart.incomplete:
		reason = "the log has just begun: try again when INFO shows aof_rewrite_in_progress:0"
	case !begin && (n.ports.Journal == nil || len(n.ports.Origins) > 0):
		reason = "a server with origins ends its log only at a start: run SAVE and SHUTDOWN, move " +
			datadir.LogFiles() + " away, and start the server with --appendonly no"
	case n.journal == nil:
		reason = "a server with origins begins its log only at a start: run SAVE and SHUTDOWN, and start the server with --appendonly yes. It takes the keys over from the dump"
	case a.loads.reloading || n.shared.Refuses(session.Loading):
		reason = "the server is loading its dump: try again when PING replies PONG"
	default:
		return nil
	}
	return errors.New(appendOnlyFailed + reason)
}

// beginLog routes all writes through a new log. On error, nothing has changed. The caller must hold the tokens of all
// actors, which are therefore blocked for a few fsyncs of small files.
func (a *nodeActor) beginLog(cfg *config.Config) error {
	n := a.node
	err := libraryStore.write(n, n.Libraries())
	if err == nil {
		err = indexStore.write(n, n.indexes.set.Load())
	}
	var log Journal
	n.logs.set(&n.journal.logState) // set first, because the log calls the journal immediately
	if err == nil {
		log, err = n.ports.BeginLog(cfg, func(err error) { n.certainly(firstSnapshot{err}) })
	}
	if err != nil {
		n.logs.set()
		_ = n.removeDefinitions() // leftover files have no effect without their log
		return fmt.Errorf("%sthe log cannot be created: %w", appendOnlyFailed, err)
	}
	n.ports.Journal = log
	moveWaiters(&n.queues, &n.journal.queues)
	n.all.SetSketches(cache.Sketches{})
	n.shared.SetLogged(true)
	a.logStart.incomplete = true
	n.ports.Logger.Info("appendonly enabled: writing the initial snapshot for the write-ahead log")
	return nil
}

// moveWaiters moves all blocked clients from one set of queues to another, which must be empty.
func moveWaiters(from, to *waiting.Queues[*waiter]) {
	*to, *from = *from, waiting.Queues[*waiter]{}
	to.Each(func(p *waiting.Place[*waiter]) { p.Client.queues = to })
}

// firstSnapshot replies to the clients that are waiting for the new log.
func (a *nodeActor) firstSnapshot(m firstSnapshot) {
	waiting := a.logStart.waiting
	a.logStart = logStart{incomplete: m.err != nil}
	if m.err == nil {
		a.node.ports.Logger.Info("appendonly is active: the write-ahead log now has all keys")
	}
	for _, done := range waiting {
		done(m.err)
	}
}

// bypassesLog reports whether a batch for the shard actors contains a write that must go through the journal instead,
// because the log was started after the batch's round (a group of commands that run together) was planned.
func (n *Node) bypassesLog(b *cache.Batch) bool {
	return len(n.ports.Origins) == 0 && n.journaled() && commit.HasWrite(b)
}

// divert sends batch i of the round to the journal.
func (c *Client) divert(w *work, i int) {
	w.asks[i] = request{batch: w.round.Batch(i), shard: Whole, done: &c.join, client: c}
	dropSlices(w.asks[i].batch)
	c.node.journal.ref.Post(&w.posts[i])
}

// dropSlices discards the partial work of long commands that started without a log. They have not modified any keys
// yet, and must run with the time and random seed of their log entry.
func dropSlices(b *cache.Batch) {
	if first, last := b.First, b.Last; b.Slices() > 0 {
		b.Abandon()
		b.First, b.Last = first, last
	}
}

// CONFIG SET appendonly no ends a running node's write-ahead log. After a crash at any step, the next startup has all
// writes that were acknowledged before the command.
//
//  1. The node writes an RDB file while clients keep writing.
//  2. Writes pause, and the log is marked as void. From now on, a restart loads the RDB file.
//  3. Once no entry is in flight, writes resume without the journal, which returns the rounds planned earlier to their
//     clients.
//  4. Once no snapshot is being written, the log is closed and deleted, and the command replies.

// logEnd is one execution of these steps.
type logEnd struct {
	*nodeActor
	log   Journal
	reply func(error)
}

// endLog starts the steps above, and calls reply with the result.
func (a *nodeActor) endLog(reply func(error)) {
	a.logStart.ending = true
	e := &logEnd{a, a.node.ports.Journal, reply}
	a.saveSoon(func(err error) {
		if err != nil {
			e.keep(err)
			return
		}
		e.after(0, e.void)
	})
}

// after waits for the given pause, and then runs step with all actors held.
func (e *logEnd) after(pause time.Duration, step func()) {
	e.node.holdAll(pause, step)
}

// onDisk runs task on the fileWorker, and passes its result to next.
func (e *logEnd) onDisk(task func() error, next func(error)) {
	done := func(err error) { e.after(0, func() { next(err) }) }
	e.node.withFiles(func() { done(task()) }, done)
}

func (e *logEnd) void() {
	e.hush(1)
	e.onDisk(e.log.Void, func(err error) { // the fileWorker has finished earlier changes to definitions by then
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
	j.turn(false) // hands back the writes that are not in an entry yet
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

// deleted resets the journal for a future log, and replies.
func (e *logEnd) deleted(err error) {
	j := e.node.journal
	j.turn(false)
	j.Pipeline = commit.Pipeline{}
	j.Number, j.failed = Whole, false
	j.start(&j.executor, j)
	e.node.ports.Logger.Info("appendonly disabled: the next startup will load the RDB file")
	if err != nil {
		err = fmt.Errorf("the log has ended and the dump has the keys, but files remain until the next start: %w", err)
	}
	e.logStart.ending = false
	e.reply(err)
}

// keep replies with an error, because the log cannot be ended.
func (e *logEnd) keep(err error) {
	e.logStart.ending = false
	e.reply(fmt.Errorf("no dump can replace the log, so it continues; any other settings have changed: %w", err))
}
