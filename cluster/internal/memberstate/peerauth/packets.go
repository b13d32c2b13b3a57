package peerauth

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"net/netip"

	"duva/cluster/liveness"
	"duva/cluster/peer"
)

// Protect returns a port for gossip that uses the key of the cluster. A secret protects gossip by itself.
func (p *Policy) Protect(port liveness.Packets) liveness.Packets {
	if p.Secret {
		return port
	}
	return encryptedPackets{port, p}
}

// encryptedPackets protects gossip in a cluster that has a key instead of a secret. Otherwise anybody could report that
// a member has stopped. A packet is
//
//	+-----------+======================+----------+
//	| salt (16) | the packet of gossip | tag (16) |
//	+-----------+======================+----------+
//
// encrypted with AES-256-GCM under HMAC-SHA256(key, salt). The salt is random, so no cipher is used twice, and the
// nonce is zero. For a moment only some members know a new key and drop the packets of the others. Their pulses over
// TCP show that they are alive.
type encryptedPackets struct {
	liveness.Packets
	policy *Policy
}

const saltBytes = 16

var zeroNonce [12]byte

// protection returns the key for packets, or nil. ok is false if this node must not use packets yet.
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

// decryptPacket decrypts a packet in its own memory. It returns false if the packet is not authentic, or is empty.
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
		panic("peerauth: no cipher: " + err.Error()) // the lengths are constant
	}
	aead, err := cipher.NewGCM(block)
	if err != nil {
		panic("peerauth: no cipher: " + err.Error())
	}
	return aead
}
