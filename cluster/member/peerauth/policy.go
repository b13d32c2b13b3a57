package peerauth

import (
	"crypto/rand"
	"crypto/sha256"
	"slices"
	"strings"
	"sync/atomic"

	"duva/cluster/acl"
	"duva/cluster/findings"
	"duva/cluster/peer"
	"duva/cluster/topology"
	"duva/raft"
)

// The names of the records in topology.Topology.Door.
const (
	keyText = "key" // holds the cluster key
	tlsText = "tls" // present, with an empty body, once all members have accepted TLS
)

// Policy computes one node's requirements for peers. Handshakes run outside the member actor and cannot wait for it, so
// Policy keeps its state in immutable values behind atomic pointers. Presume must be called before any other method.
// After that first call, only the member actor calls Presume and Learn.
type Policy struct {
	Secret bool              // the node has a cluster-secret-file
	TLS    bool              // the node has tls-cluster enabled
	Users  func() *acl.Users // returns the node's current users

	state      atomic.Pointer[state]
	lastAdmins atomic.Pointer[admins]
}

// state holds the requirements that the cluster allows this node to enforce.
type state struct {
	key                    *peer.Key // nil if the cluster has no key, or this node doesn't know it yet
	mayLock, mayRequireTLS bool      // require a key if we have a password; require TLS if tls-cluster is set
}

// admins caches the result of acl.Users.Admins.
type admins struct {
	of        *acl.Users
	passwords []peer.Key
	guarded   bool
}

func (p *Policy) admins() *admins {
	users, known := p.Users(), p.lastAdmins.Load()
	if known == nil || known.of != users {
		known = &admins{of: users}
		known.passwords, known.guarded = users.Admins()
		p.lastAdmins.Store(known)
	}
	return known
}

// WantsKey reports whether this node has a password but no secret to protect its cluster port.
func (p *Policy) WantsKey() bool { return !p.Secret && p.admins().guarded }

// Demands returns the current requirements, and the keys that satisfy them.
func (p *Policy) Demands() peer.Door {
	s := p.state.Load()
	d := peer.Door{Locked: s.mayLock && p.WantsKey(), Encrypted: s.mayRequireTLS && p.TLS}
	if s.key != nil {
		d.Keys = append(d.Keys, *s.key)
	}
	passwords := p.admins().passwords
	d.Keys = append(d.Keys, passwords[:min(len(passwords), peer.MaxKeys)]...)
	return d
}

// Presume sets the requirements that this node may enforce until it learns its cluster's.
func (p *Policy) Presume(key, tls bool) {
	p.state.Store(&state{mayLock: key, mayRequireTLS: tls})
}

// Learn applies the cluster's stored requirements. It reports whether all members have accepted TLS.
func (p *Policy) Learn(stored *topology.Texts) (tls bool) {
	s := *p.state.Load()
	if i := slices.IndexFunc(stored.List, func(t topology.Text) bool { return t.Name == keyText }); i >= 0 {
		s.key, s.mayLock = new(sha256.Sum256([]byte(stored.List[i].Body))), true
	}
	tls = stored.Has(tlsText)
	s.mayRequireTLS = s.mayRequireTLS || tls
	p.state.Store(&s)
	return tls
}

// PasswordMark returns the cluster ID that the datadir.HadPassword file should contain, given its current contents in
// the first argument. Zero means no file. The file is created once the node has a password and the cluster is
// protected, and is deleted when the node no longer has a password.
func (p *Policy) PasswordMark(present, cluster [20]byte, stored *topology.Texts) [20]byte {
	switch {
	case !p.admins().guarded:
		return [20]byte{}
	case p.Secret || stored.Has(keyText):
		return cluster
	}
	return present
}

// Cluster describes the members that would have to meet a requirement.
type Cluster struct {
	Self        raft.NodeID
	Topology    *topology.Topology
	Connections func() []peer.Connection // returns this node's connections; called only when needed
}

// Changes returns the missing records that can be added without locking out any member. A connected member learns the
// key over its existing connection. Once no member uses TLS anymore, the changes delete tlsText, so that TLS can later
// be enabled again one node at a time.
func (p *Policy) Changes(c Cluster, stored *topology.Texts) (changes []topology.TextChange) {
	needsKey := !p.Secret && !stored.Has(keyText) && (p.TLS || p.WantsKey())
	tlsDiffers := p.TLS != stored.Has(tlsText)
	mayPropose := c.Topology.Level >= topology.DoorLevel && c.Topology.Member(c.Self) != nil
	if !mayPropose || !needsKey && !tlsDiffers {
		return nil
	}
	absent, plain := c.unready()
	if len(absent) > 0 {
		return nil
	}
	if needsKey {
		changes = append(changes, topology.TextChange{Name: keyText, Body: rand.Text()})
	}
	allAgree := p.TLS && len(plain) == 0 || !p.TLS && len(plain) == len(c.Topology.Members)-1
	if tlsDiffers && allAgree {
		changes = append(changes, topology.TextChange{Name: tlsText, Delete: !p.TLS})
	}
	return changes
}

// unready returns the addresses of the members that this node isn't connected to, and of those that it is connected to
// without TLS.
func (c Cluster) unready() (absent, plain []string) {
	all := c.Connections()
	for _, member := range c.Topology.Members {
		to := func(link peer.Connection) bool { return link.To && link.Node == member.ID }
		switch {
		case member.ID == c.Self:
		case !slices.ContainsFunc(all, to):
			absent = append(absent, member.Client)
		case slices.ContainsFunc(all, func(link peer.Connection) bool { return to(link) && !link.Encrypted }):
			plain = append(plain, member.Client)
		}
	}
	return absent, plain
}

// Findings describes the requirements that this node should enforce but doesn't.
func (p *Policy) Findings(c Cluster) (f findings.Door) {
	d := p.Demands()
	unlocked, unencrypted := p.WantsKey() && !d.Locked, p.TLS && !d.Encrypted
	if !unlocked && !unencrypted {
		return f
	}
	why := "the cluster has no leader, or has not accepted this node"
	if c.Topology.Version != 0 {
		if absent, plain := c.unready(); len(absent) > 0 {
			why = "it has no connection to " + strings.Join(absent, ", ")
		} else if len(plain) > 0 && unencrypted {
			why = "these nodes do not accept its TLS: " + strings.Join(plain, ", ")
		}
	}
	if unlocked {
		f.Unlocked = why
	}
	if unencrypted {
		f.Unencrypted = why
	}
	return f
}
