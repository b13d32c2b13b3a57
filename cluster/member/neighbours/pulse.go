package neighbours

import (
	"encoding/binary"
	"errors"
	"slices"
	"time"

	"duva/cluster/member/groups"
	"duva/raft"
)

// Pulse is the heartbeat that a node sends to every other node up to 20 times a second, and immediately after a
// leadership change.
type Pulse struct {
	Cluster [20]byte       // the sender's cluster; a node that just changed clusters still gets old pulses
	Clock   int64          // the sender's wall clock, in Unix milliseconds
	Version raft.Index     // the version of the sender's topology
	Offset  int64          // the sum of the applied indexes of the sender's shard replicas
	Origins uint32         // a hash of the sender's origin settings
	Claims  []groups.Claim // one for each group that the sender leads
	Slow    bool           // the next pulse may take up to slowPeriod
}

const (
	headBytes   = 20 + 8 + 8 + 8 + 4
	claimBytes  = 4 + 8 + 8 + 8 + 1 // excluding the members
	memberBytes = 8 + 20 + 1
)

// slowBit is set in the encoded topology version of a slow pulse.
const slowBit raft.Index = 1 << 63

// Slack returns how much longer than the normal interval the next pulse may take to arrive.
func (p *Pulse) Slack() time.Duration {
	if p.Slow {
		return slowPeriod
	}
	return 0
}

// Encode returns the pulse as a frame body.
func (p *Pulse) Encode() []byte {
	size := headBytes
	for i := range p.Claims {
		size += claimBytes + len(p.Claims[i].Members)*memberBytes
	}
	version := p.Version
	if p.Slow {
		version |= slowBit
	}
	le := binary.LittleEndian
	b := append(make([]byte, 0, size), p.Cluster[:]...)
	b = le.AppendUint64(b, uint64(p.Clock))
	b = le.AppendUint64(b, uint64(version))
	b = le.AppendUint64(b, uint64(p.Offset))
	b = le.AppendUint32(b, p.Origins)
	for i := range p.Claims {
		b = appendClaim(b, &p.Claims[i])
	}
	return b
}

func appendClaim(b []byte, c *groups.Claim) []byte {
	le := binary.LittleEndian
	b = le.AppendUint32(b, uint32(c.Group))
	b = le.AppendUint64(b, uint64(c.Term))
	b = le.AppendUint64(b, uint64(c.Highest))
	b = le.AppendUint64(b, uint64(c.Yours))
	b = append(b, byte(len(c.Members)))
	for _, m := range c.Members {
		b = le.AppendUint64(b, uint64(m.Replica))
		b = append(b, m.Node[:]...)
		if m.Voter {
			b = append(b, 1)
		} else {
			b = append(b, 0)
		}
	}
	return b
}

var errLength = errors.New("a pulse has a wrong length")

// ParsePulse is the inverse of Pulse.Encode. The result does not alias b.
func ParsePulse(b []byte) (Pulse, error) {
	if len(b) < headBytes {
		return Pulse{}, errLength
	}
	le := binary.LittleEndian
	version := raft.Index(le.Uint64(b[28:]))
	p := Pulse{
		Cluster: [20]byte(b),
		Clock:   int64(le.Uint64(b[20:])),
		Version: version &^ slowBit,
		Offset:  int64(le.Uint64(b[36:])),
		Origins: le.Uint32(b[44:]),
		Slow:    version&slowBit != 0,
	}
	b = b[headBytes:]
	for len(b) >= claimBytes {
		size := claimBytes + int(b[claimBytes-1])*memberBytes
		if len(b) < size {
			break
		}
		p.Claims = append(p.Claims, parseClaim(b[:size]))
		b = b[size:]
	}
	if len(b) > 0 {
		return Pulse{}, errLength
	}
	return p, nil
}

// parseClaim decodes b, which must hold exactly one claim.
func parseClaim(b []byte) groups.Claim {
	le := binary.LittleEndian
	c := groups.Claim{
		Group:   raft.Group(le.Uint32(b)),
		Term:    raft.Term(le.Uint64(b[4:])),
		Highest: raft.ReplicaID(le.Uint64(b[12:])),
		Yours:   raft.ReplicaID(le.Uint64(b[20:])),
	}
	c.Members = slices.Grow(c.Members, int(b[claimBytes-1]))
	for m := range slices.Chunk(b[claimBytes:], memberBytes) {
		member := raft.Member{Replica: raft.ReplicaID(le.Uint64(m)), Node: raft.NodeID(m[8:28]), Voter: m[28] == 1}
		c.Members = append(c.Members, member)
	}
	return c
}
