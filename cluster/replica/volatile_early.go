package replica

import (
	"duva/cluster/internal/storage/snapstream"
	"duva/raft"
)

// A replica without a state installs a long stream while it arrives, and acknowledges a chunk only while few others
// wait. The machine knows nothing of this: the installation cannot end before the machine has ordered it.

// earlyChunks is the number of chunks after which such an installation begins, and which may wait for it.
const earlyChunks = 6

// earlyInstall is an installation that has begun before its stream is complete. As a message, it offers the stream.
type earlyInstall struct {
	group  *group
	epoch  uint64
	ref    raft.SnapRef
	stream *incoming

	cancelled bool        // the state has dropped the chunks so far
	ended     bool        // the state has called done
	err       error       // ... with this result
	done      func(error) // nil: the machine has not ordered the installation
}

// earlyEnded brings the result of an earlyInstall.
type earlyEnded struct {
	of  *earlyInstall
	err error
}

func (*earlyInstall) toDriver() {}
func (earlyEnded) toDriver()    {}

// begin begins the installation if the state has nothing to lose. Otherwise the streamer collects the whole stream.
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

// end notes the result, and passes it on if the machine waits for it.
func (e *earlyInstall) end(err error) {
	e.ended, e.err = true, err
	if e.done != nil {
		e.done(err)
	}
}

// completeStream releases a stream that the machine has accepted. It reports whether the state installs that already,
// and then calls done with the result.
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

// cancelEarly empties the state, because another leader sends the log from its beginning instead of a stream.
func (g *group) cancelEarly() {
	if e := g.early; e != nil && !e.cancelled {
		e.cancelled = true
		e.queue().Close()
		g.state.Reset()
	}
}

// checkStream turns the progress of a stream into a failure if its first chunks are gone.
func (g *group) checkStream(news *raft.SnapEvent) {
	progress := news.Kind == raft.SnapStored || news.Kind == raft.SnapComplete
	if e := g.early; e != nil && e.cancelled && progress && sameFile(&e.ref, &news.Ref) {
		news.Kind = raft.SnapFailed
	}
}
