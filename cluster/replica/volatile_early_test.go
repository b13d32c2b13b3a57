package replica

import (
	"io"
	"log/slog"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim"
	"duva/persist"
	"duva/persist/snapstream"
	"duva/raft"
)

// receiver is an empty follower without a disk. The test plays its leaders, and reads for its state machine.
type receiver struct {
	lines
	w       *sim.World
	host    *Host
	term    raft.Term
	acked   uint32
	content io.Reader
	done    func(error)
}

func (r *receiver) Install(content io.Reader, done func(error)) {
	r.all, r.content, r.done = []string{"from the stream"}, content, done
}

func newReceiver() *receiver {
	r := &receiver{w: sim.New(1)}
	opt := Options{Groups: []raft.Group{0}, InstallsEarly: func(raft.Group) bool { return true }}
	opt.Ports = Ports{
		Log: slog.New(slog.DiscardHandler), State: func(raft.Group) StateMachine { return r },
		Send: func(_ raft.NodeID, m *raft.Message) { r.acked = max(r.acked, m.Chunk) },
	}
	r.host = NewVolatile(r.w.Node("n").System(), persist.Identity{Node: raft.NodeID{3}}, opt, func() int64 { return 0 })
	r.host.Restart(0, raft.Restart{Branch: 1, Founders: []raft.NodeID{{1}, {2}, {3}}})
	r.w.RunFor(time.Millisecond)
	r.term = r.host.AuditView(0).Term + 1
	return r
}

func (r *receiver) hear(from byte, m raft.Message) {
	m.Fence, m.Node, m.Life = raft.Fence{Branch: 1}, raft.NodeID{from}, 1
	m.From, m.To, m.Term = raft.ReplicaID(from), 3, r.term
	r.host.Receive(&m)
	r.w.RunFor(2 * time.Millisecond)
}

func (r *receiver) hearChunks(from, to uint32, last byte) {
	ref := &raft.SnapRef{Index: 9, Term: r.term, Chunks: raft.Streamed, Sum: 1}
	ref.Config = r.host.driver.groups[0].m.Configuration()
	for chunk := from; chunk < to; chunk++ {
		r.hear(1, raft.Message{Kind: raft.MsgSnapChunk, Snap: ref, Chunk: chunk, Data: []byte{'x', last}})
	}
}

func TestAStreamArrivesNoFasterThanItIsInstalled(t *testing.T) {
	r := newReceiver()
	r.hearChunks(0, earlyChunks+2, 0)
	require.EqualValues(t, earlyChunks, r.acked)
	first, err := io.ReadAll(r.content)
	require.Equal(t, snapstream.ErrWait, err)
	r.w.RunFor(time.Millisecond)
	require.EqualValues(t, earlyChunks+2, r.acked)

	r.hearChunks(r.acked, r.acked+1, 1)
	rest, err := io.ReadAll(r.content)
	require.NoError(t, err)
	assert.Equal(t, earlyChunks+3, len(first)+len(rest))
	r.done(nil)
	r.w.RunFor(time.Millisecond)
	assert.EqualValues(t, 9, r.host.AuditView(0).Applied)
}

func TestEntriesFromTheNextLeaderReplaceAPartOfAStream(t *testing.T) {
	r := newReceiver()
	r.hearChunks(0, earlyChunks, 0)
	require.NotEmpty(t, r.all)
	r.term++
	entry := raft.Entry{Index: 1, Term: r.term, Kind: raft.Command, Data: []byte("first")}
	r.hear(2, raft.Message{Kind: raft.MsgAppend, Entries: []raft.Entry{entry}, Commit: 1})
	r.w.RunFor(50 * time.Millisecond)
	assert.Equal(t, []string{"first"}, r.all)
	assert.Zero(t, r.host.volatile.buffered.Load())
}
