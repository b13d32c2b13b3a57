package cluster

import (
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"duva/cluster/acl"
	"duva/cluster/findings"
	"duva/cluster/peer"
	"duva/cluster/topology"
	"duva/config"
	"duva/persist"
	"duva/persist/vfs"
)

// Whoever completes a handshake on the cluster port has all rights. So a node that asks its clients for a password must ask other nodes
// for something too. That is the secret, if the cluster has one. Otherwise a new node proves that it knows the password of an
// administrator, and members prove the key of the cluster. The key is random and part of the topology. So passwords can differ between
// members and change at any time.
//
// A running cluster must not shut out its own members. Therefore a node makes a demand only when the topology has a text for it, which a
// node proposes when all members can meet the demand. A node without a cluster has no members to lose, and makes its demands at once.

// The names of the texts in topology.Topology.Door.
const (
	keyText = "key" // the key of the cluster
	tlsText = "tls" // all members have accepted TLS; the text is empty
)

// doorAgain is the time between two proposals of these texts.
const doorAgain = time.Second

// door has the facts from which any goroutine computes the demands of this node. Only the member actor changes state.
type door struct {
	state  atomic.Pointer[doorState]
	admins atomic.Pointer[admins] // those of the latest users
}

// doorState never changes.
type doorState struct {
	key                    *peer.Key // nil: the cluster has none, or this node does not know it yet
	mayLock, mayRequireTLS bool      // the node demands a key if it has a password, and TLS if it has tls-cluster
}

// admins is the result of acl.Users.Admins.
type admins struct {
	of        *acl.Users
	passwords []peer.Key
	guarded   bool
}

func (m *Member) admins() *admins {
	users, known := m.Node.Users(), m.door.admins.Load()
	if known == nil || known.of != users {
		known = &admins{of: users}
		known.passwords, known.guarded = users.Admins()
		m.door.admins.Store(known)
	}
	return known
}

// wantsLock reports whether this node has a password, and no secret that protects its cluster port.
func (m *Member) wantsLock() bool { return len(m.ports.Secret) == 0 && m.admins().guarded }

// Door implements peer.Doorkeeper.
func (m *Member) Door() peer.Door {
	state := m.door.state.Load()
	d := peer.Door{Locked: state.mayLock && m.wantsLock(), Encrypted: state.mayRequireTLS && m.cfg.TLSCluster}
	if state.key != nil {
		d.Keys = append(d.Keys, *state.key)
	}
	passwords := m.admins().passwords
	d.Keys = append(d.Keys, passwords[:min(len(passwords), peer.MaxKeys)]...)
	return d
}

// presume sets the demands of this node until it learns those of its cluster.
func (m *Member) presume(lock, tls bool) {
	knows := m.self.Load().Level >= peer.DoorLevel
	m.door.state.Store(&doorState{mayLock: lock && knows, mayRequireTLS: tls && knows})
}

// learnDoor puts the texts of a topology in force, unless this node knows newer ones.
func (a *memberActor) learnDoor(next topology.Texts) {
	if next.Version <= a.door.Version {
		return
	}
	a.door.Texts = next
	a.keepTexts()
	a.learnRestore()
	state := *a.m.door.state.Load()
	if i := slices.IndexFunc(next.List, func(t topology.Text) bool { return t.Name == keyText }); i >= 0 {
		state.key, state.mayLock = new(sha256.Sum256([]byte(next.List[i].Body))), true
	}
	state.mayRequireTLS = state.mayRequireTLS || next.Has(tlsText)
	a.m.door.state.Store(&state)
	if a.m.links != nil && next.Has(tlsText) {
		a.m.links.Keep(a.kept) // closes the connections without TLS
	}
}

// closeDoor proposes the texts that this node needs for its demands.
func (a *memberActor) closeDoor() {
	if a.now() < a.doorAgain || len(a.edits) > 0 || len(a.doorChanges()) == 0 {
		return
	}
	a.doorAgain = a.now() + doorAgain
	a.queueEdit(&edit{
		kind:    topology.DoorEntry,
		changes: func(a *memberActor) ([]topology.TextChange, error) { return a.doorChanges(), nil },
		done:    func(error) {}, // a later beat tries again, and a finding reports the open port meanwhile
	})
}

// doorChanges returns the texts that are missing, as far as no member would be shut out by them. A member that is connected learns the key
// over that connection. It deletes tlsText when no member uses TLS any more, so that TLS can be turned on node by node once more.
func (a *memberActor) doorChanges() (changes []topology.TextChange) {
	m := a.m
	needsKey := len(m.ports.Secret) == 0 && !a.door.Has(keyText) && (m.cfg.TLSCluster || m.wantsLock())
	differs := m.cfg.TLSCluster != a.door.Has(tlsText)
	if !needsKey && !differs || a.topo.Level < topology.DoorLevel || a.topo.Member(a.self()) == nil {
		return nil
	}
	absent, plain := m.unready(&a.topo)
	if len(absent) > 0 {
		return nil
	}
	if needsKey {
		changes = append(changes, topology.TextChange{Text: topology.Text{Name: keyText, Body: rand.Text()}})
	}
	if on := m.cfg.TLSCluster; differs && (on && len(plain) == 0 || !on && len(plain) == len(a.topo.Members)-1) {
		changes = append(changes, topology.TextChange{Text: topology.Text{Name: tlsText}, Delete: !on})
	}
	return changes
}

// unready returns the addresses of the members to which this node has no connection, and of those to which it has one without TLS.
func (m *Member) unready(t *topology.Topology) (absent, plain []string) {
	all, self := m.links.Connections(), m.self.Load().Node
	for _, member := range t.Members {
		switch to := func(c peer.Connection) bool { return c.To && c.Node == member.ID }; {
		case member.ID == self:
		case !slices.ContainsFunc(all, to):
			absent = append(absent, member.Client)
		case slices.ContainsFunc(all, func(c peer.Connection) bool { return to(c) && !c.Encrypted }):
			plain = append(plain, member.Client)
		}
	}
	return absent, plain
}

// doorFacts describes the demands that this node should make and does not.
func (m *Member) doorFacts(t *topology.Topology) (f findings.Door) {
	d := m.Door()
	f.Unguarded = len(m.ports.Secret) == 0 && !d.Locked && !d.Encrypted
	unlocked, unencrypted := m.wantsLock() && !d.Locked, m.cfg.TLSCluster && !d.Encrypted
	if !unlocked && !unencrypted {
		return f
	}
	why := "the cluster has no leader, or has not accepted this node"
	switch {
	case t.Version == 0:
	case t.Level < topology.DoorLevel:
		why = fmt.Sprintf("the cluster has level %d, and needs level %d", t.Level, topology.DoorLevel)
	default:
		if absent, plain := m.unready(t); len(absent) > 0 {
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

// CheckDoor returns warnings about the cluster port of a server with these settings and users, whose directory is disk. The server may run
// meanwhile.
func CheckDoor(cfg *config.Config, users *acl.Users, disk vfs.Disk) (warnings []string) {
	id, err := persist.Owner(disk)
	member := err == nil && id.Shards != 0
	if !member && !cfg.Member() || users == nil {
		return nil
	}
	var texts topology.Texts
	if member {
		texts, _ = readTexts(disk, id.Repl, doorFile, topology.DoorEntry) // the start reports a damaged file
		stored, _ := readTexts(disk, id.Repl, usersFile, topology.UsersEntry)
		users, _ = users.Restore(storedUsers(stored.Since(&topology.Texts{})))
	}
	passwords, guarded := users.Admins()
	switch {
	case !guarded || cfg.ClusterSecretFile != "":
	case member && !texts.Has(keyText):
		warnings = append(warnings, fmt.Sprintf("the cluster port is open: anybody who reaches it can join without the password. Upgrade all nodes "+
			"and send CLUSTER LEVEL %d, or give all nodes a cluster-secret-file", topology.DoorLevel))
	case len(passwords) == 0:
		warnings = append(warnings, "no node can join, because no user with a password may run ACL SETUSER: give all nodes a cluster-secret-file")
	case !member:
		warnings = append(warnings, "without cluster-secret-file, nodes prove the password to each other; the cluster port is open as long as "+
			"the cluster has nodes of an older release")
	}
	if cfg.TLSCluster && member && !texts.Has(tlsText) {
		warnings = append(warnings, "the cluster port accepts connections without TLS until all nodes accept TLS")
	}
	return warnings
}
