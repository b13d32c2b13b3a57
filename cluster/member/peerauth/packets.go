package peerauth

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"net/netip"

	"duva/cluster/member/liveness"
	"duva/cluster/peer"
)

// Protect wraps a gossip transport so that it encrypts packets with the cluster key. With a cluster secret, gossip is
// already protected, and port is returned unchanged.
func (p *Policy) Protect(port liveness.Packets) liveness.Packets {
	if p.Secret {
		return port
	}
	return encryptedPackets{port, p}
}

// encryptedPackets protects gossip in a cluster that has a key instead of a secret. Without it, anyone could report
// that a member has stopped. The packet format is:
//
//	+-----------+======================+----------+
//	| salt (16) | gossip packet        | tag (16) |
//	+-----------+======================+----------+
//
// Packets are encrypted with AES-256-GCM under HMAC-SHA256(key, salt). The salt is random, so no derived key is used
// twice and the nonce can be zero. For a moment, only some members know a new key, and they drop the other members'
// packets. Heartbeats over TCP still show that those members are alive.
type encryptedPackets struct {
	liveness.Packets
	policy *Policy
}

const saltBytes = 16

var zeroNonce [12]byte

// protection returns the packet key, or nil. ok is false if this node requires TLS but has no key yet, in which case it
// must not send or accept packets.
func (p encryptedPackets) protection() (key *peer.Key, ok bool) {
	state := p.policy.state.Load()
	return state.key, state.key != nil || !state.mayRequireTLS || !p.policy.TLS
}

// Send implements liveness.Packets.
func (p encryptedPackets) Send(to netip.AddrPort, packet []byte) {
	key, ok := p.protection()
	if key != nil {
		packet = encryptPacket(key, packet)
	}
	if ok {
		p.Packets.Send(to, packet)
	}
}

// Receive implements liveness.Packets.
func (p encryptedPackets) Receive(f func(from netip.AddrPort, packet []byte)) {
	p.Packets.Receive(func(from netip.AddrPort, packet []byte) {
		key, ok := p.protection()
		if key != nil {
			packet, ok = decryptPacket(key, packet)
		}
		if ok {
			f(from, packet)
		}
	})
}

func encryptPacket(key *peer.Key, packet []byte) []byte {
	sealed := make([]byte, saltBytes, saltBytes+len(packet)+aes.BlockSize)
	_, _ = rand.Read(sealed) // never fails: see crypto/rand
	return packetCipher(key, sealed).Seal(sealed, zeroNonce[:], packet, nil)
}

// decryptPacket decrypts a packet in place. It returns false if the packet is empty or fails authentication.
func decryptPacket(key *peer.Key, sealed []byte) ([]byte, bool) {
	if len(sealed) <= saltBytes+aes.BlockSize {
		return nil, false
	}
	salt, rest := sealed[:saltBytes], sealed[saltBytes:]
	packet, err := packetCipher(key, salt).Open(rest[:0], zeroNonce[:], rest, nil)
	return packet, err == nil
}

func packetCipher(key *peer.Key, salt []byte) cipher.AEAD {
	mac := hmac.New(sha256.New, key[:])
	mac.Write(salt)
	block, err := aes.NewCipher(mac.Sum(nil))
	if err != nil {
		panic("peerauth: no cipher: " + err.Error()) // unreachable, because the key length is constant
	}
	aead, err := cipher.NewGCM(block)
	if err != nil {
		panic("peerauth: no cipher: " + err.Error())
	}
	return aead
}
