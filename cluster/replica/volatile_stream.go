package replica

import (
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"duva/actor"
	"duva/cluster/internal/storage/snapstream"
	"duva/raft"
)

// streamer replaces the snapshotter in a volatile Host. It sends the parts of a cut as the peer takes them, so a sender holds only a few
// chunks. A receiver frees each chunk when the state machine has read it: see volatile_early.go.
//
// The data of a chunk ends with one more byte, which is 1 in the last chunk of a stream and 0 in the others.
//
// Its mailbox has the same bounds as that of the snapshotter.
type streamer struct {
	*volatile
	out      outflow
	in       map[raft.Group]*incoming
	sweeping bool // a streamSweep is on its way
	ended    bool
}

// outflow is the stream that this node sends.
type outflow struct {
	number  uint64   // 0: there is none
	first   uint32   // the number of chunks[0]
	chunks  [][]byte // that the peer may still ask for
	whole   bool     // the last of them ends the stream
	more    func()   // asks the cut for its next part; nil: a part is on its way, or none follows
	waiting []*snapTask
}

// incoming is a stream that this node receives.
type incoming struct {
	last *snapTask // that has stored a chunk
	idle bool      // none has come since the last sweep
	snapstream.Queue

	chunks     uint32      // that have arrived
	unanswered []*snapTask // of the last ones; the window of the sender limits them
	paced      atomic.Bool // the state machine reads the chunks already
}

type (
	streamEnded struct{} // volatile.current has changed
	streamSweep struct{} // it is time to drop the incoming streams that have stopped
)

func (*incoming) toSnapshotter()   {} // a chunk has been read
func (streamEnded) toSnapshotter() {}
func (streamSweep) toSnapshotter() {}

// sweepPeriod is the time without a chunk after which an incoming stream is dropped, at the earliest.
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
		s.out.waiting = append(slices.DeleteFunc(s.out.waiting, func(w *snapTask) bool { return w.order.Chunk == t.order.Chunk }), t)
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

// part adds the next part of a cut to the outflow. The cut of a stream that has ended runs to its end, because it would remain otherwise.
func (s *streamer) part(p *snapPart) {
	o, ends := &s.out, p.part.Last || p.part.Err != nil
	if p.of.order.Ref.Sum != o.number || p.part.Err != nil { // after an error the stream stagnates, and the machine ends it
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

// send sends the chunks that the machine has ordered, and asks the cut for those that are missing.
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
		for ; o.first+2*window < chunk; o.first++ { // the peer has acknowledged all but a window of chunks; a late answer may name fewer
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

// end drops the outflow, and subtracts its bytes from a sum.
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

// answer reports the chunks as stored, unless too many earlier ones wait for the state machine.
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
