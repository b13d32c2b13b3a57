package peer

import (
	"crypto/hmac"
	"crypto/sha256"
	"slices"

	"duva/cluster/internal/level"
)

// DoorLevel is the first level whose releases prove keys in the handshake.
const DoorLevel = level.Door

// MaxKeys is the most keys that a node proves or checks in a handshake. It ignores further ones.
const MaxKeys = 24

// Key is the key of a cluster, or the SHA-256 of a password.
type Key = [sha256.Size]byte

// Door says what a node demands from the other end of a connection. The zero value demands nothing.
type Door struct {
	Keys      []Key // that this node knows; they have no effect if the cluster has a secret
	Locked    bool  // the other node must know one of them
	Encrypted bool  // the connection must use TLS
}

// Doorkeeper is a Handler that demands more than the secret of the cluster.
type Doorkeeper interface {
	// Door returns the present demands. It is called for each handshake. The caller does not change the keys.
	Door() Door
}

// DoorOf returns the demands of a Handler.
func DoorOf(h Handler) Door {
	if keeper, ok := h.(Doorkeeper); ok {
		return keeper.Door()
	}
	return Door{}
}

// provesKeys reports whether the handshake has proofs of keys. Both ends come to the same result.
func (h *Handshake) provesKeys() bool {
	return h.secured() == 0 && h.opt.Self.Level >= DoorLevel && h.Peer.Level >= DoorLevel
}

// demandsKey reports whether the other end must prove a key. A node may ask any other one, because it must find out whether that node has a
// cluster, and of which release.
func (h *Handshake) demandsKey() bool {
	return h.secured() == 0 && h.opt.Door.Locked && !(h.dialled && h.Purpose == Ask)
}

// checkRelease refuses a node that must prove a key and cannot.
func (h *Handshake) checkRelease() *Refusal {
	if h.demandsKey() && !h.provesKeys() {
		return refuse(WrongSecret, "one node has a password, and the release of the other one cannot prove that it knows it: upgrade that node")
	}
	return nil
}

func (h *Handshake) keys() []Key { return h.opt.Door.Keys[:min(len(h.opt.Door.Keys), MaxKeys)] }

// keyProofs returns a proof of each key, for the ready of the dialling node.
func (h *Handshake) keyProofs() (proofs []byte) {
	for _, key := range h.keys() {
		proofs = append(proofs, h.sign(key[:], "dialling key")...)
	}
	return proofs
}

// admit checks the proofs of the dialling node, and returns the last frame of the handshake. This node proves only a key that the other one
// has proved, so a stranger gets nothing against which to try passwords.
func (h *Handshake) admit(proofs []byte) ([]byte, *Refusal) {
	if len(proofs)%sha256.Size != 0 || len(proofs) > MaxKeys*sha256.Size {
		return nil, refuse(NotANode, "the proofs of the dialling node are malformed")
	}
	var own []byte
	for _, key := range h.keys() {
		want := h.sign(key[:], "dialling key")
		for proof := range slices.Chunk(proofs, sha256.Size) {
			if own == nil && hmac.Equal(proof, want) {
				own = h.sign(key[:], "dialled key")
			}
		}
	}
	if own == nil && h.demandsKey() {
		return nil, noCommonKey("dialled", "dialling")
	}
	h.Done = true
	return AppendFrame(nil, ready, own), nil
}

// admitted checks the proof of the dialled node.
func (h *Handshake) admitted(proof []byte) *Refusal {
	known := slices.ContainsFunc(h.keys(), func(key Key) bool { return hmac.Equal(proof, h.sign(key[:], "dialled key")) })
	if !known && h.demandsKey() {
		return noCommonKey("dialling", "dialled")
	}
	h.Done = true
	return nil
}

func noCommonKey(locked, other string) *Refusal {
	return refuse(WrongSecret, "the %s node has a password that the %s node does not know: "+
		"start the %[2]s node with the password of a user who may run ACL SETUSER as its requirepass, or give all nodes "+
		"the same cluster-secret-file", locked, other)
}
