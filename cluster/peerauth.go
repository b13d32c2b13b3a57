package cluster

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"duva/actor"
	"duva/cluster/acl"
	"duva/cluster/findings"
	"duva/cluster/internal/storage/datadir"
	"duva/cluster/liveness"
	"duva/cluster/peer"
	"duva/cluster/topology"
	"duva/config"
	"duva/persist"
	"duva/persist/vfs"
)

// This file authenticates other nodes on the cluster port. The protocol and the stored texts call that the door.
//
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

// peerAuth has the facts from which any goroutine computes what this node demands of other nodes: a key, TLS, or both.
// Handshakes run outside the member actor and cannot wait for it, so the facts are immutable values behind atomic
// pointers. Only the member actor changes state.
type peerAuth struct {
	state  atomic.Pointer[peerAuthState]
	admins atomic.Pointer[admins] // those of the latest users
}

// peerAuthState never changes.
type peerAuthState struct {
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
	users, known := m.Node.Users(), m.peerAuth.admins.Load()
	if known == nil || known.of != users {
		known = &admins{of: users}
		known.passwords, known.guarded = users.Admins()
		m.peerAuth.admins.Store(known)
	}
	return known
}

// wantsLock reports whether this node has a password, and no secret that protects its cluster port.
func (m *Member) wantsLock() bool { return len(m.ports.Secret) == 0 && m.admins().guarded }

// Door implements peer.Doorkeeper.
func (m *Member) Door() peer.Door {
	state := m.peerAuth.state.Load()
	d := peer.Door{Locked: state.mayLock && m.wantsLock(), Encrypted: state.mayRequireTLS && m.cfg.TLSCluster}
	if state.key != nil {
		d.Keys = append(d.Keys, *state.key)
	}
	passwords := m.admins().passwords
	d.Keys = append(d.Keys, passwords[:min(len(passwords), peer.MaxKeys)]...)
	return d
}

// presumeDemands sets the demands of this node until it learns those of its cluster.
func (m *Member) presumeDemands(lock, tls bool) {
	knows := m.self.Load().Level >= peer.DoorLevel
	m.peerAuth.state.Store(&peerAuthState{mayLock: lock && knows, mayRequireTLS: tls && knows})
}

// learnDoor puts the texts of a topology in force, unless this node knows newer ones.
func (a *memberActor) learnDoor(next topology.Texts) {
	if next.Version <= a.door.Version {
		return
	}
	a.door.Texts = next
	a.keepTexts()
	a.restore.learn(a.m.Node, a.door.List)
	state := *a.m.peerAuth.state.Load()
	if i := slices.IndexFunc(next.List, func(t topology.Text) bool { return t.Name == keyText }); i >= 0 {
		state.key, state.mayLock = new(sha256.Sum256([]byte(next.List[i].Body))), true
	}
	state.mayRequireTLS = state.mayRequireTLS || next.Has(tlsText)
	a.m.peerAuth.state.Store(&state)
	if a.m.links != nil && next.Has(tlsText) {
		a.m.links.Keep(a.kept) // closes the connections without TLS
	}
}

// proposeDoorTexts proposes the texts that this node needs for its demands.
func (a *memberActor) proposeDoorTexts() {
	if a.now() < a.doorAgain || len(a.edits) > 0 || len(a.m.doorChanges(&a.topo, &a.door.Texts)) == 0 {
		return
	}
	a.doorAgain = a.now() + doorAgain
	a.queueEdit(&edit{
		kind: topology.DoorEntry,
		changes: func(a *memberActor) ([]topology.TextChange, error) {
			return a.m.doorChanges(&a.topo, &a.door.Texts), nil
		},
		done: func(error) {}, // a later beat tries again, and a finding reports the open port meanwhile
	})
}

// doorChanges returns the texts that are missing, as far as no member would be shut out by them. A member that is connected learns the key
// over that connection. It deletes tlsText when no member uses TLS any more, so that TLS can be turned on node by node once more.
func (m *Member) doorChanges(t *topology.Topology, door *topology.Texts) (changes []topology.TextChange) {
	needsKey := len(m.ports.Secret) == 0 && !door.Has(keyText) && (m.cfg.TLSCluster || m.wantsLock())
	differs := m.cfg.TLSCluster != door.Has(tlsText)
	if !needsKey && !differs || t.Level < topology.DoorLevel || t.Member(m.self.Load().Node) == nil {
		return nil
	}
	absent, plain := m.unready(t)
	if len(absent) > 0 {
		return nil
	}
	if needsKey {
		changes = append(changes, topology.TextChange{Text: topology.Text{Name: keyText, Body: rand.Text()}})
	}
	if on := m.cfg.TLSCluster; differs && (on && len(plain) == 0 || !on && len(plain) == len(t.Members)-1) {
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

// Each member has a requirepass of its own, and an administrator of one member rules the whole cluster. So a member that restarts without
// its password would open a cluster that is closed otherwise. A file reminds it of the password, and then it refuses to start.

// passwordMarkFile has the id of the cluster in which this node asks clients for a password, while a secret or a key
// protects the cluster port.
const passwordMarkFile = datadir.HadPassword

// passwordMark is the state of passwordMarkFile.
type passwordMark struct {
	repl    [20]byte      // the content; zero: there is no file
	writing bool          // the writer is busy
	again   time.Duration // the earliest time of the next attempt after an error
	writer  *actor.Ref[[20]byte]
}

// readPasswordMark returns the content of passwordMarkFile, or zero if there is none.
func readPasswordMark(disk vfs.Disk) (repl [20]byte) {
	b, _ := vfs.ReadFile(disk, passwordMarkFile, int64(len(repl)))
	copy(repl[:], b)
	return repl
}

// keep writes passwordMarkFile when the node is protected, and deletes it when somebody has removed the password of the
// running node. door has the texts of the cluster port.
func (p *passwordMark) keep(m *Member, door *topology.Texts) {
	want := p.repl
	switch {
	case !m.admins().guarded:
		want = [20]byte{}
	case len(m.ports.Secret) > 0 || door.Has(keyText):
		want = m.self.Load().Repl
	}
	if want == p.repl || p.writing || m.sys.Elapsed() < p.again {
		return
	}
	if p.writer == nil { // most nodes never write the file
		p.writer = new(actor.Spawn[[20]byte](m.sys, "guard", 1, passwordMarkWriter{m}))
	}
	p.writing = p.writer.Tell(want)
}

// passwordMarkWriter writes passwordMarkFile, so that the member actor does not wait for the disk.
//
// Mailbox: one message, since the member actor waits for the end of each write.
type passwordMarkWriter struct{ m *Member }

// Receive implements actor.Receiver.
func (w passwordMarkWriter) Receive(repl [20]byte) {
	disk := w.m.ports.Disk
	var err error
	if repl != [20]byte{} {
		err = vfs.WriteFile(disk, passwordMarkFile, repl[:])
	} else if err = disk.Remove(passwordMarkFile); err == nil || errors.Is(err, fs.ErrNotExist) {
		err = disk.SyncDir(".")
	}
	w.m.certainly(answered{func(a *memberActor) {
		a.passwordMark.writing = false
		if err != nil {
			a.log.Error("the file "+passwordMarkFile+" cannot be changed; the node tries again", "error", err)
			a.passwordMark.again = a.now() + time.Second
			return
		}
		a.passwordMark.repl = repl
	}})
}

// CheckPassword returns an error if a member that has had a password would start without one, and a warning if requirepass has no effect.
// users are those of the settings, and disk is the directory of the server, which may run meanwhile.
func CheckPassword(cfg *config.Config, users *acl.Users, disk vfs.Disk) (warnings []string, err error) {
	if users == nil {
		return nil, nil
	}
	var stored topology.Texts
	id, err := persist.Owner(disk)
	member := err == nil && id.Shards != 0
	if member {
		if stored, err = readTexts(disk, id.Repl, usersFile, topology.UsersEntry); err != nil {
			return nil, err
		}
	}
	if stored.Version != 0 { // see learnUsers
		if users, err = acl.RequirePassword(users.Fresh(), cfg.RequirePass); err != nil {
			return nil, err
		}
		users, _ = users.Restore(storedUsers(stored.Since(&topology.Texts{})))
	}
	if cfg.RequirePass != "" && users.Default().Open() {
		warnings = append(warnings, "requirepass has no effect, and clients need no password, because the user default has the rule nopass: "+
			"remove that rule, or send ACL SETUSER default resetpass >password")
	}
	enabled := slices.Contains(users.Default().Flags(), "on")
	if cfg.RequirePass != "" && enabled && users.Authenticate(acl.Default, []byte(cfg.RequirePass)) == nil {
		warnings = append(warnings, "requirepass has no effect, because the user default has passwords of its own: "+
			"to use requirepass, send ACL SETUSER default resetpass >password, and store the users")
	}
	_, guarded := users.Admins()
	if member && !guarded && !stored.Has(acl.Default) && readPasswordMark(disk) == id.Repl {
		return warnings, fmt.Errorf("this member has had a password, and without one it would open its whole cluster to any client: start it with "+
			`its requirepass, aclfile or users. To remove the password on purpose, send CONFIG SET requirepass "" to the running node first, `+
			"or delete the file %s in %s", passwordMarkFile, cfg.Dir)
	}
	return warnings, nil
}

// encryptedPackets protects gossip in a cluster that has a key instead of a secret. Otherwise anybody could report that
// a member has stopped. A packet is
//
//	+-----------+======================+----------+
//	| salt (16) | the packet of gossip | tag (16) |
//	+-----------+======================+----------+
//
// encrypted with AES-256-GCM under HMAC-SHA256(key, salt). The salt is random, so no cipher is used twice, and the nonce is zero. For a
// moment only some members know a new key and drop the packets of the others. Their pulses over TCP show that they are alive.
type encryptedPackets struct {
	liveness.Packets
	m *Member
}

const saltBytes = 16

var zeroNonce [12]byte

// protection returns the key for packets, or nil. ok is false if this node must not use packets yet.
func (p encryptedPackets) protection() (key *peer.Key, ok bool) {
	state := p.m.peerAuth.state.Load()
	return state.key, state.key != nil || !state.mayRequireTLS || !p.m.cfg.TLSCluster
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
		panic("cluster: no cipher: " + err.Error()) // the lengths are constant
	}
	aead, err := cipher.NewGCM(block)
	if err != nil {
		panic("cluster: no cipher: " + err.Error())
	}
	return aead
}
