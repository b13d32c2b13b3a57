package replica

import (
	"duva/persist/snapstream"
	"duva/raft"
)

// If Options.InstallsEarly allows it, a replica with an empty state installs a long stream while it is still arriving.
// It then only acknowledges a chunk if few others are waiting to be read. The Raft machine doesn't need to know about
// this, because the installation cannot finish before the machine has asked for it.

// earlyChunks is the number of chunks after which an early installation starts. It also limits how many acknowledged
// chunks may then be waiting to be read.
const earlyChunks = 6

// earlyInstall is an installation that starts before its stream is complete. It is also the message that offers the
// stream to the driver.
type earlyInstall struct {
	group  *group
	epoch  uint64
	ref    raft.SnapRef
	stream *incoming

	cancelled bool        // the state has discarded the chunks so far
	ended     bool        // the state has finished installing
	err       error       // the result, if ended is set
	done      func(error) // nil until the Raft machine asks for the installation
}

// earlyEnded delivers the result of an earlyInstall.
type earlyEnded struct {
	of  *earlyInstall
	err error
}

func (*earlyInstall) toDriver() {}
func (earlyEnded) toDriver()    {}

// begin starts the installation if the state is empty. Otherwise the streamer buffers the whole stream.
func (e *earlyInstall) begin() {
	g := e.group
	empty := g.given == 0 && g.want == 0
	if e.epoch != g.epoch || !empty || !g.hasState() {
		return
	}
	g.early = e
	e.stream.paced.Store(true)
	g.state.Install(e.queue(), func(err error) {
		e.queue().Close()
		g.driver.tell(earlyEnded{e, err})
	})
}

func (e *earlyInstall) queue() *snapstream.Queue { return &e.stream.Queue }

// end records the result, and passes it on if the Raft machine is waiting for it.
func (e *earlyInstall) end(err error) {
	e.ended, e.err = true, err
	if e.done != nil {
		e.done(err)
	}
}

// completeStream marks a stream as complete once the Raft machine has accepted it. It reports whether the state is
// already installing the stream, in which case done will be called with the result.
func (g *group) completeStream(stream *incoming, done func(error)) bool {
	e := g.early
	g.early = nil
	stream.Complete()
	if e == nil || e.stream != stream {
		return false
	}
	e.done = done
	if e.ended {
		done(e.err)
	}
	return true
}

// cancelEarly is called before entries are applied. If an early installation is in progress, a different leader is now
// sending the log from the beginning instead of a stream, so cancelEarly aborts the installation and empties the state.
func (g *group) cancelEarly() {
	if e := g.early; e != nil && !e.cancelled {
		e.cancelled = true
		e.queue().Close()
		g.state.Reset()
	}
}

// checkStream turns a stream's progress event into a failure if its first chunks have been discarded.
func (g *group) checkStream(news *raft.SnapEvent) {
	progress := news.Kind == raft.SnapStored || news.Kind == raft.SnapComplete
	if e := g.early; e != nil && e.cancelled && progress && sameFile(&e.ref, &news.Ref) {
		news.Kind = raft.SnapFailed
	}
}
