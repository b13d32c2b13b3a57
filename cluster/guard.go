package cluster

import (
	"errors"
	"fmt"
	"io/fs"
	"time"

	"duva/actor"
	"duva/cluster/acl"
	"duva/cluster/internal/storage/datadir"
	"duva/cluster/topology"
	"duva/config"
	"duva/persist"
	"duva/persist/vfs"
)

// Each member has a requirepass of its own, and an administrator of one member rules the whole cluster. So a member that restarts without
// its password would open a cluster that is closed otherwise. A file reminds it of the password, and then it refuses to start.

// guardFile has the id of the cluster in which this node asks clients for a password, while a secret or a key protects the cluster port.
const guardFile = datadir.HadPassword

// guard is the state of guardFile.
type guard struct {
	repl    [20]byte      // the content; zero: there is no file
	writing bool          // the writer is busy
	again   time.Duration // the earliest time of the next attempt after an error
	writer  *actor.Ref[[20]byte]
}

// readGuard returns the content of guardFile, or zero if there is none.
func readGuard(disk vfs.Disk) (repl [20]byte) {
	b, _ := vfs.ReadFile(disk, guardFile, int64(len(repl)))
	copy(repl[:], b)
	return repl
}

// keepGuard writes guardFile when the node is protected, and deletes it when somebody has removed the password of the running node.
func (a *memberActor) keepGuard() {
	m, g := a.m, &a.guard
	want := g.repl
	switch {
	case !m.admins().guarded:
		want = [20]byte{}
	case len(m.ports.Secret) > 0 || a.door.Has(keyText):
		want = m.self.Load().Repl
	}
	if want == g.repl || g.writing || a.now() < g.again {
		return
	}
	if g.writer == nil { // most nodes never write the file
		g.writer = new(actor.Spawn[[20]byte](m.sys, "guard", 1, guardWriter{m}))
	}
	g.writing = g.writer.Tell(want)
}

// guardWriter writes guardFile, so that the member actor does not wait for the disk.
//
// Mailbox: one message, since the member actor waits for the end of each write.
type guardWriter struct{ m *Member }

// Receive implements actor.Receiver.
func (w guardWriter) Receive(repl [20]byte) {
	disk := w.m.ports.Disk
	var err error
	if repl != [20]byte{} {
		err = vfs.WriteFile(disk, guardFile, repl[:])
	} else if err = disk.Remove(guardFile); err == nil || errors.Is(err, fs.ErrNotExist) {
		err = disk.SyncDir(".")
	}
	w.m.certainly(answered{func(a *memberActor) {
		a.guard.writing = false
		if err != nil {
			a.log.Error("the file "+guardFile+" cannot be changed; the node tries again", "error", err)
			a.guard.again = a.now() + time.Second
			return
		}
		a.guard.repl = repl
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
	if _, guarded := users.Admins(); member && !guarded && !stored.Has(acl.Default) && readGuard(disk) == id.Repl {
		return warnings, fmt.Errorf("this member has had a password, and without one it would open its whole cluster to any client: start it with "+
			`its requirepass, aclfile or users. To remove the password on purpose, send CONFIG SET requirepass "" to the running node first, `+
			"or delete the file %s in %s", guardFile, cfg.Dir)
	}
	return warnings, nil
}
