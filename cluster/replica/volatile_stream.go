package replica

import (
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"duva/actor"
	"duva/persist/snapstream"
	"duva/raft"
)

// streamer replaces the snapshotter in a volatile Host. It sends the parts of a cut (a snapshot in progress) only as
// fast as the peer accepts them, so the sender buffers just a few chunks. The receiver frees each chunk once the state
// machine has read it; see volatile_early.go.
//
// Each chunk's data ends with an extra byte, which is 1 in a stream's last chunk and 0 otherwise.
//
// The streamer's mailbox has the same limits as the snapshotter's.
type streamer struct {
	*volatile
	out      outflow
	in       map[raft.Group]*incoming
	sweeping bool // a streamSweep is scheduled
	ended    bool
}

// outflow is the stream that this node is sending.
type outflow struct {
	number  uint64   // 0 if there is no stream
	first   uint32   // the number of chunks[0]
	chunks  [][]byte // the chunks that the peer may still request
	whole   bool     // chunks includes the stream's last chunk
	more    func()   // requests the cut's next part; nil if one is pending or there are no more
	waiting []*snapTask
}

// incoming is a stream that this node is receiving.
type incoming struct {
	last *snapTask // the task that stored the latest chunk
	idle bool      // no chunk has arrived since the last sweep
	snapstream.Queue

	chunks     uint32      // how many chunks have arrived
	unanswered []*snapTask // tasks of unacknowledged chunks; limited by the sender's window
	paced      atomic.Bool // the state machine is already reading the chunks
}

type (
	streamEnded struct{} // volatile.current has changed
	streamSweep struct{} // time to drop incoming streams that have stalled
)

func (*incoming) toSnapshotter()   {} // a chunk has been read
func (streamEnded) toSnapshotter() {}
func (streamSweep) toSnapshotter() {}

// sweepPeriod is the minimum time without a chunk after which an incoming stream is dropped.
const sweepPeriod = 10 * time.Second

func newStreamer(v *volatile) *streamer {
	return &streamer{volatile: v, in: map[raft.Group]*incoming{}}
}

// Receive implements actor.Receiver.
func (s *streamer) Receive(m snapMessage) {
	if _, ends := m.(ending); ends {
		s.ended = true
		s.current.Store(0)
		for _, g := range slices.Sorted(maps.Keys(s.in)) {
			s.drop(g)
		}
		actor.After(s.host.sys, 0, s.host.log, logMessage(ending{}))
	}
	if number := s.current.Load(); number != s.out.number {
		s.out.end(&s.buffered)
		s.out.number = number
	}
	switch m := m.(type) {
	case *snapPart:
		s.part(m)
	case *snapTask:
		if !s.ended {
			s.do(m)
		}
	case *incoming:
		if !s.ended && s.in[m.last.group.id] == m {
			m.answer()
		}
	case streamSweep:
		s.sweep()
	}
}

func (s *streamer) do(t *snapTask) {
	g, ref := t.group.id, &t.order.Ref
	in := s.in[g]
	if in != nil && !sameFile(&in.last.order.Ref, ref) {
		in = nil
	}
	switch {
	case t.kind == snapSend && ref.Sum == s.out.number:
		s.out.waiting = append(slices.DeleteFunc(s.out.waiting, func(w *snapTask) bool {
			return w.order.Chunk == t.order.Chunk
		}), t)
		s.send()
	case t.kind == snapStore:
		s.store(in, t)
	case t.kind == snapFinish && in != nil:
		t.tell(raft.SnapEvent{Kind: raft.SnapComplete, Ref: *ref})
	case t.kind == snapFinish:
		t.failed()
	case t.kind == snapInstall:
		content := &snapContent{group: t.group, epoch: t.epoch, ref: *ref}
		if in != nil {
			content.file = &snapReader{in, in}
			delete(s.in, g)
		}
		t.group.driver.tell(content)
	case t.kind == snapForget:
		s.drop(g)
	}
}

// part adds a cut's next part to the outflow. If the stream has ended, the cut is still read to its end, because it
// would otherwise never be released.
func (s *streamer) part(p *snapPart) {
	o, ends := &s.out, p.part.Last || p.part.Err != nil
	// After an error, the stream stalls, and the Raft machine ends it.
	if p.of.order.Ref.Sum != o.number || p.part.Err != nil {
		if !ends {
			p.next()
		}
		return
	}
	for data, more := p.part.Data, true; more; {
		n := min(len(data), s.host.opt.ChunkBytes)
		chunk := append(append(make([]byte, 0, n+1), data[:n]...), 0)
		if data, more = data[n:], n < len(data); ends && !more {
			chunk[n] = 1
		}
		o.chunks = append(o.chunks, chunk)
		s.buffered.Add(int64(len(chunk)))
	}
	if o.whole = ends; !ends {
		o.more = p.next
	}
	s.send()
}

// send sends the chunks that the Raft machine has requested, and asks the cut for any that are missing.
func (s *streamer) send() {
	o, window := &s.out, uint32(s.host.opt.Raft.ChunkWindow)
	o.waiting = slices.DeleteFunc(o.waiting, func(t *snapTask) bool {
		chunk, end := t.order.Chunk, o.first+uint32(len(o.chunks))
		switch {
		case chunk >= end:
			return o.whole
		case chunk < o.first:
			t.failed()
			return true
		}
		out := t.order.Out
		out.Message.Chunk, out.Message.Data = chunk, o.chunks[chunk-o.first]
		t.group.driver.tell(&chunkRead{t.group, t.epoch, out})
		// Free old chunks. At most one window of chunks is unacknowledged, but a late response may make the Raft
		// machine go back further, so keep two windows.
		for ; o.first+2*window < chunk; o.first++ {
			s.buffered.Add(-int64(len(o.chunks[0])))
			o.chunks = slices.Delete(o.chunks, 0, 1)
		}
		return true
	})
	if more := o.more; more != nil && len(o.waiting) > 0 {
		o.more = nil
		more()
	}
}

// end discards the outflow, and subtracts its bytes from buffered.
func (o *outflow) end(buffered *atomic.Int64) {
	for _, chunk := range o.chunks {
		buffered.Add(-int64(len(chunk)))
	}
	if o.more != nil {
		o.more()
	}
	*o = outflow{}
}

// store adds a chunk to its stream. Chunk 0 begins a new one.
func (s *streamer) store(in *incoming, t *snapTask) {
	g, data := t.group.id, t.order.Data
	if t.order.Chunk == 0 {
		s.drop(g)
		in = &incoming{last: t}
		in.Buffered = &s.buffered
		in.Taken = func() { s.host.tellSnaps(in) }
		s.in[g] = in
		s.sweepLater()
	}
	if in == nil || len(data) == 0 || t.order.Chunk != in.chunks {
		t.failed()
		return
	}
	in.last, in.idle, in.unanswered = t, false, append(in.unanswered, t)
	in.chunks++
	in.Add(data[:len(data)-1])
	if early := s.host.opt.InstallsEarly; in.chunks == earlyChunks && early != nil && early(g) {
		t.group.driver.tell(&earlyInstall{group: t.group, epoch: t.epoch, ref: t.order.Ref, stream: in})
	}
	in.answer()
}

// answer acknowledges the received chunks, unless too many earlier ones are still waiting for the state machine.
func (in *incoming) answer() {
	for len(in.unanswered) > 0 && (!in.paced.Load() || in.Len()-len(in.unanswered) < earlyChunks) {
		t := in.unanswered[0]
		in.unanswered = slices.Delete(in.unanswered, 0, 1)
		last := t.order.Data[len(t.order.Data)-1] == 1
		t.tell(raft.SnapEvent{Kind: raft.SnapStored, Ref: t.order.Ref, Chunk: t.order.Chunk, Last: last})
	}
}

func (s *streamer) drop(g raft.Group) {
	if in := s.in[g]; in != nil {
		in.Close()
		delete(s.in, g)
	}
}

func (s *streamer) sweepLater() {
	if !s.sweeping && len(s.in) > 0 {
		s.sweeping = true
		actor.After(s.host.sys, sweepPeriod, s.host.snaps, snapMessage(streamSweep{}))
	}
}

// sweep drops the incoming streams whose senders have given up.
func (s *streamer) sweep() {
	for _, g := range slices.Sorted(maps.Keys(s.in)) {
		in := s.in[g]
		if in.idle {
			s.drop(g)
			in.last.failed()
		}
		in.idle = true
	}
	s.sweeping = false
	s.sweepLater()
}
