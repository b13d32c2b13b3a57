package gossip

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"math"
	"slices"
	"time"
)

// The package comment shows the layout of packets.
const (
	headerBytes = 32
	crcBytes    = 4

	modeAEAD = 1
	modeCRC  = 2

	kindLeave = 10
	kindBeat  = 12 // earlier releases use the numbers below, and ignore this one

	headBytes   = 3  // type and length of a message
	reportBytes = 20 // of a member in a beat
)

var be = binary.BigEndian

// appendBeat appends a beat of this node: its number, the period, and the latest beats that this node knows of, with their ages.
func (m *Machine) appendBeat(now Time, b []byte) []byte {
	first, reports := 0, len(m.others)
	if reports > fanOut { // each node reports those that follow it, so all members are reported equally often
		first, reports = m.place, fanOut
	}
	b = be.AppendUint16(append(b, kindBeat), uint16(4+2+reports*reportBytes))
	b = be.AppendUint16(be.AppendUint32(b, m.me.beat), uint16(m.period.Milliseconds()))
	for i := range reports {
		x := m.others[(first+i)%len(m.others)]
		b = be.AppendUint32(be.AppendUint32(be.AppendUint64(b, x.ID.short()), x.Life), x.beat)
		b = be.AppendUint32(b, uint32(min((now-x.beatAt).Milliseconds(), math.MaxUint32)))
	}
	return b
}

func appendLeave(b []byte, me *member) []byte {
	b = be.AppendUint64(be.AppendUint16(append(b, kindLeave), 16), me.ID.short())
	return be.AppendUint32(be.AppendUint32(b, me.Life), 0)
}

// read processes the message of x in a packet.
func (m *Machine) read(now Time, x *member, b []byte, out *Output) {
	if len(b) < headBytes || int(be.Uint16(b[1:])) > len(b)-headBytes {
		return
	}
	kind, b := b[0], b[headBytes:headBytes+int(be.Uint16(b[1:]))]
	switch {
	case kind == kindLeave && x.state != Left:
		x.state = Left
		out.Events = append(out.Events, Event{Kind: Departed, ID: x.ID})
	case kind == kindBeat && len(b) >= 6:
		x.beat, x.beatAt, x.period = be.Uint32(b), now, Time(be.Uint16(b[4:]))*time.Millisecond
		for b = b[6:]; len(b) >= reportBytes; b = b[reportBytes:] {
			if y := m.index[be.Uint64(b)]; y != nil && y != x && y != m.me && y.Life == be.Uint32(b[8:]) {
				m.heard(now, y, be.Uint32(b[12:]), Time(be.Uint32(b[16:]))*time.Millisecond, out)
			}
		}
	}
}

// heard processes the report of another member that it knows of a beat of x. The report proves that x lived when it sent the beat, but
// not that it lives now. Only a beat that is new to this node counts. Otherwise two members could confirm an old one to each other for ever.
func (m *Machine) heard(now Time, x *member, beat uint32, age Time, out *Output) {
	if beat <= x.beat { // at ten beats a second, the counter wraps after 13 years
		return
	}
	x.beat, x.beatAt = beat, now-age
	m.alive(x, now, x.beatAt, out)
}

// run is a run of a member: its salt, the number of its latest packet, and its cipher.
type run struct {
	known  bool
	salt   uint32
	seq    uint64
	cipher cipher.AEAD // nil without a secret
}

// header is the header of a packet.
type header struct {
	sender     uint64
	life, salt uint32
	seq        uint64 // 48 bits
}

// protection seals and opens the packets of a cluster.
type protection struct {
	cluster []byte
	secret  []byte // nil: there is none
	start   [8]byte
	// Reusable memory. Without it each packet would allocate, because the cipher is called through an interface.
	nonce [12]byte
	extra []byte
	plain []byte
}

func newProtection(cluster string, secret []byte) protection {
	p := protection{cluster: []byte(cluster), start: [8]byte{'D', 'V', 1, modeCRC}}
	if len(secret) > 0 {
		hash := sha256.Sum256(secret)
		p.secret, p.start[3] = hash[:], modeAEAD
	}
	tag := sha256.Sum256(p.cluster)
	copy(p.start[4:], tag[:])
	return p
}

// run returns a run of a member. Each has its own key, and the number of a packet is the nonce. So a pair of key and nonce never repeats.
func (p *protection) run(sender uint64, life, salt uint32) run {
	r := run{known: true, salt: salt}
	if p.secret == nil {
		return r
	}
	info := be.AppendUint64([]byte("gossip1"), sender)
	info = be.AppendUint32(be.AppendUint32(info, life), salt)
	key, err := hkdf.Key(sha256.New, p.secret, p.cluster, string(info), 32)
	if err == nil {
		var block cipher.Block
		if block, err = aes.NewCipher(key); err == nil {
			r.cipher, err = cipher.NewGCM(block)
		}
	}
	if err != nil {
		panic(fmt.Sprintf("gossip: no cipher: %v", err)) // the lengths are constant
	}
	return r
}

// parse returns the header of a datagram, or false if this cluster has not sent it.
func (p *protection) parse(b []byte) (h header, ok bool) {
	if len(b) < headerBytes+crcBytes || [8]byte(b) != p.start || b[24] != 0 || b[25] != 0 {
		return h, false
	}
	return header{be.Uint64(b[8:]), be.Uint32(b[16:]), be.Uint32(b[20:]), be.Uint64(b[24:])}, true
}

// seal appends the datagram of a message to b.
func (p *protection) seal(b, message []byte, h header, r *run) []byte {
	b = be.AppendUint32(be.AppendUint32(be.AppendUint64(append(b, p.start[:]...), h.sender), h.life), h.salt)
	b = be.AppendUint64(b, h.seq)
	if r.cipher == nil {
		b = append(b, message...)
		return be.AppendUint32(b, p.checksum(b))
	}
	p.prepare(b)
	return r.cipher.Seal(b, p.nonce[:], message, p.extra)
}

// open returns the message of a datagram, which is valid until the next call. It returns false if the datagram is not authentic.
func (p *protection) open(datagram []byte, r *run) ([]byte, bool) {
	if r.cipher == nil {
		end := len(datagram) - crcBytes
		return datagram[headerBytes:end], p.checksum(datagram[:end]) == be.Uint32(datagram[end:])
	}
	p.prepare(datagram)
	p.plain = slices.Grow(p.plain, len(datagram))
	message, err := r.cipher.Open(p.plain, p.nonce[:], datagram[headerBytes:], p.extra)
	return message, err == nil
}

// prepare sets the arguments of the cipher for a datagram that begins with b.
func (p *protection) prepare(b []byte) {
	copy(p.nonce[6:], b[26:headerBytes])
	p.extra = append(append(p.extra[:0], b[:headerBytes]...), p.cluster...)
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

func (p *protection) checksum(b []byte) uint32 {
	return crc32.Update(crc32.Checksum(b, castagnoli), castagnoli, p.cluster)
}
