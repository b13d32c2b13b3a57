package replica

import (
	"encoding/binary"
	"slices"

	"duva/cluster/internal/bufpool"
	"duva/raft"
)

// Before a linearizable read, a leader must confirm that it is still the leader (Raft's ReadIndex). A node that leads
// many groups would have to exchange heartbeats for each of them. A roll call instead confirms the pending reads of all
// groups with one frame to each witness and one answer, without stepping any Raft machine. A witness is a voter that
// forms a quorum together with the leader; see raft.Claim. If the roll call has not confirmed a read within
// raft.Options.Lag, the read falls back to its Raft machine. A frame has these fields, with sizes in bytes:
//
//	kind (1) | prefix of the cluster's id (4) | number (8) | in a question only: claims of 7 uvarints each

// The kinds of frames.
const (
	rollQuestion byte = iota + 1
	rollYes           // confirms all claims
	rollNo
)

const (
	rollHead = 1 + 4 + 8

	// maxEnrolled limits rollCalls.reads. Any more reads go to their Raft machines.
	maxEnrolled = 1024

	// After a failed roll call, a group stops using roll calls for a while, with exponential backoff. So a distant
	// witness only delays a few reads.
	minRollRest, maxRollRest = 20 * raft.Millisecond, 10 * second
)

// rollCalls holds the driver's roll call state.
type rollCalls struct {
	reads  []enrolled // oldest first
	number uint64     // last question's number; starts at random, so that answers to an earlier process don't match
	frame  []byte
}

// enrolled is a read that is waiting for a roll call.
type enrolled struct {
	group   *group
	read    raft.Read
	claim   raft.Claim
	witness raft.NodeID
	index   raft.Index // the state must have applied this index
	until   raft.Time
	number  uint64
	last    byte // the kind of the last frame sent or received for this read, or 0
}

// rollRest is a group's backoff after a failed roll call.
type rollRest struct{ until, length raft.Time }

// rollFrame is a received frame.
type rollFrame struct {
	from raft.NodeID
	body []byte
}

func (*rollFrame) toDriver() {}

var unusedRollFrames boxes[rollFrame]

// ReceiveRollCall accepts a frame that another Host passed to Ports.RollCall, and copies it. It drops the frame if it
// is from another cluster, or if too many messages are queued. Like ReceiveHere, it must not be called from an
// actor.
func (h *Host) ReceiveRollCall(from raft.NodeID, frame []byte) {
	if len(frame) >= rollHead && [4]byte(frame[1:]) == [4]byte(h.id.Repl[:]) && h.opt.Ports.RollCall != nil {
		d := h.driver
		f := unusedRollFrames.get(rollFrame{from, bufpool.Own(frame)})
		d.admit(f, 1, &d.peers, h.opt.Limits.Messages, d.ref.TellHere)
	}
}

// enrol tries to add the group's new reads to the next roll call, and reports whether it did.
func (g *group) enrol() bool {
	d := g.driver
	opt := &d.host.opt
	if opt.Ports.RollCall == nil || d.stepped < g.rollRest.until || len(d.roll.reads)+len(g.reads) > maxEnrolled {
		return false
	}
	claim, witness, ok := g.m.Claim()
	if !ok {
		return false
	}
	for _, r := range g.reads {
		d.roll.reads = append(d.roll.reads, enrolled{
			group: g, read: r, claim: claim, witness: witness, index: g.view.Commit, until: d.stepped + opt.Raft.Lag,
		})
	}
	return true
}

// callRoll sends questions for new reads, and completes the confirmed ones. Reads whose roll call has failed or timed
// out go to their Raft machines.
func (d *driver) callRoll() {
	all, kept := d.roll.reads, 0
	for i := range all {
		if all[i].last == 0 {
			d.askWitness(all[i].witness, all[i:])
		}
		if !all[i].end() {
			all[kept] = all[i]
			kept++
		}
	}
	d.roll.reads = slices.Delete(all, kept, len(all))
}

// askWitness sends a single question that covers all of the given reads that use this witness.
func (d *driver) askWitness(witness raft.NodeID, reads []enrolled) {
	if d.roll.number == 0 {
		d.roll.number = d.host.sys.Uint64()
	}
	d.roll.number++
	d.beginRollFrame(rollQuestion, d.roll.number)
	for i := range reads {
		r := &reads[i]
		if r.witness == witness {
			r.last, r.number = rollQuestion, d.roll.number
			d.roll.frame = appendClaim(d.roll.frame, &r.claim)
		}
	}
	if !d.sendRollFrame(witness) {
		d.roll.answered(witness, d.roll.number, rollNo)
	}
}

func (d *driver) beginRollFrame(kind byte, number uint64) {
	head := append(append(d.roll.frame[:0], kind), d.host.id.Repl[:4]...)
	d.roll.frame = binary.LittleEndian.AppendUint64(head, number)
}

func (d *driver) sendRollFrame(to raft.NodeID) bool {
	d.unflushed = true
	return d.host.opt.Ports.RollCall(to, d.roll.frame)
}

// hearRoll answers a question or records an answer.
func (d *driver) hearRoll(f rollFrame) {
	d.peers.Add(-1)
	defer bufpool.Free(f.body)
	kind, number := f.body[0], binary.LittleEndian.Uint64(f.body[5:])
	switch kind {
	case rollQuestion:
		d.beginRollFrame(d.checkClaims(f.body[rollHead:]), number)
		d.sendRollFrame(f.from)
	case rollYes, rollNo:
		d.roll.answered(f.from, number, kind)
	}
}

// checkClaims returns rollYes if this node confirms all of the encoded claims, and otherwise rollNo.
func (d *driver) checkClaims(claims []byte) byte {
	for len(claims) > 0 {
		claim, rest, ok := cutClaim(claims)
		g := d.host.find(claim.Group)
		if !ok || g == nil || !g.m.Confirms(claim) {
			return rollNo
		}
		claims = rest
	}
	return rollYes
}

func (c *rollCalls) answered(witness raft.NodeID, number uint64, answer byte) {
	for i := range c.reads {
		r := &c.reads[i]
		if r.number == number && r.last == rollQuestion && r.witness == witness {
			r.last = answer
		}
	}
}

// deadline returns when the oldest read falls back to its Raft machine.
func (c *rollCalls) deadline() raft.Time {
	if len(c.reads) == 0 {
		return raft.Never
	}
	return c.reads[0].until
}

// end reports a read's outcome or falls back to its Raft machine. It returns false if the read must keep waiting.
func (r *enrolled) end() bool {
	g, d := r.group, r.group.driver
	switch {
	case r.last == rollYes && g.view.Applied >= r.index:
		claim, _, _ := g.m.Claim()
		if claim == r.claim {
			g.rollRest.length = 0
			d.host.opt.Ports.Done(g.id, raft.Outcome{
				ID: r.read.ID, Of: raft.OfRead, Result: raft.Committed,
				Index: g.view.Applied, Leader: g.view.Leader, Node: g.view.Node,
			})
			return true
		}
	case r.last != rollNo && d.stepped < r.until:
		return false
	case d.stepped >= g.rollRest.until:
		g.rollRest.length = min(max(2*g.rollRest.length, minRollRest), maxRollRest)
		g.rollRest.until = d.stepped + g.rollRest.length
	}
	in := d.input(raft.InRead)
	in.Read = []raft.Read{r.read}
	g.step(in)
	return true
}

func appendClaim(dst []byte, c *raft.Claim) []byte {
	for _, v := range [...]uint64{
		uint64(c.Group), uint64(c.Branch), uint64(c.Term), uint64(c.Leader), uint64(c.Witness), c.Life,
		uint64(c.Version),
	} {
		dst = binary.AppendUvarint(dst, v)
	}
	return dst
}

func cutClaim(b []byte) (c raft.Claim, rest []byte, ok bool) {
	var v [7]uint64
	for i := range v {
		number, n := binary.Uvarint(b)
		if n <= 0 {
			return c, nil, false
		}
		v[i], b = number, b[n:]
	}
	return raft.Claim{
		Group: raft.Group(v[0]), Branch: uint32(v[1]), Term: raft.Term(v[2]), Leader: raft.ReplicaID(v[3]),
		Witness: raft.ReplicaID(v[4]), Life: v[5], Version: raft.Index(v[6]),
	}, b, (v[0]|v[1])>>32 == 0
}
