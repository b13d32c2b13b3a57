package node

import (
	"cmp"
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"duva/cluster/acl"
	"duva/cluster/internal/nodeports"
	"duva/cluster/internal/storage/datadir"
	"duva/config"
)

// The pause between two checks of the next start. It grows with the users, because each check parses them all.
const (
	startCheckPause = 2 * time.Second
	pausePerUser    = 10 * time.Millisecond
)

// nextStart describes what a restart would change for the clients.
type nextStart struct {
	fault         error  // the reason why it would fail
	changedUser   string // a user that it would add, delete or change; "": there is none
	losesPassword bool   // the user default would refuse the password in the file of requirepass
}

// startCheck compares the next start with the running server from time to time.
type startCheck struct {
	due     time.Duration
	running atomic.Bool // so a stalled disk does not fill the mailbox of the fileWorker
	result  atomic.Pointer[nextStart]
}

// poll begins a check if one is due, and returns the last result.
func (c *startCheck) poll(n *Node) *nextStart {
	if now := n.sys.Elapsed(); n.ports.NextSettings != nil && now >= c.due && !c.running.Swap(true) {
		c.due = now + startCheckPause + time.Duration(len(n.Users().All()))*pausePerUser
		n.withFiles(func() {
			checkNextStart(n)
			c.running.Store(false)
		}, func(error) { c.running.Store(false) })
	}
	return cmp.Or(c.result.Load(), new(nextStart))
}

// checkNextStart loads the settings and users as a start does, and compares them with those in force.
//
// It admits a changed password only if a start would, because applications that switch to it would otherwise be locked
// out by the restart. It does not withdraw one that it has admitted, since they may use it already.
func checkNextStart(n *Node) {
	w, present := &n.nodeActor.watched, n.Users()
	next, err := usersAtNextStart(n, present)
	var result nextStart
	if !errors.Is(err, errors.ErrUnsupported) {
		result.fault = err
	}
	r := cmp.Or(w.secrets.rotation.Load(), new(rotation))
	if next != nil {
		result.changedUser = changedUser(present, next, r)
	} else if n.Clustered() && n.ports.Cluster.OwnsDefault() {
		next = present
	}
	if r.next != "" {
		result.losesPassword = next != nil && next.Renew("", "").Authenticate(acl.Default, []byte(r.next)) == nil
		if !result.losesPassword {
			_ = n.shared.UpdateUsers(func(us *acl.Users) (*acl.Users, error) { return us.Renew(r.old, r.next), nil })
		}
	}
	w.start.result.Store(&result)
}

// usersAtNextStart returns the users after a restart, or the error of that start. It returns errors.ErrUnsupported if
// that is not known.
func usersAtNextStart(n *Node, present *acl.Users) (*acl.Users, error) {
	if n.ports.NextSettings == nil {
		return nil, errors.ErrUnsupported
	}
	cfg, err := n.ports.NextSettings()
	if err != nil {
		return nil, err
	}
	users, err := loadUsers(present, cfg, n.ports.Files)
	cluster, ok := n.ports.Cluster.(nodeports.UsersOwner)
	switch {
	case err != nil:
		return nil, err
	case hasRestoredUsers(n, cfg):
		return nil, errors.ErrUnsupported
	case !ok || !cluster.OwnsUsers():
		return users, nil
	case n.ports.Cluster.OwnsDefault():
		return present, nil
	}
	return acl.RequirePassword(present, cfg.RequirePass)
}

// hasRestoredUsers reports whether a start would add the users of a backup to those of the settings.
func hasRestoredUsers(n *Node, cfg *config.Config) bool {
	if n.ports.Disk == nil || n.Clustered() {
		return false
	}
	_, err := n.ports.Disk.Stat(cfg.DBFilename + datadir.UsersSuffix)
	return err == nil
}

// changedUser returns the name of a user that differs by more than a rotation of the password, or "".
func changedUser(present, next *acl.Users, r *rotation) string {
	words := func(rules string) []string { return slices.Compact(slices.Sorted(strings.FieldsSeq(rules))) }
	for _, u := range slices.Concat(present.All(), next.All()) {
		now, then := present.Get(u.Name()), next.Get(u.Name())
		if now == nil || then == nil {
			return u.Name()
		}
		if now == then || now.Rules() == then.Rules() {
			continue
		}
		rotated := strings.Replace(now.Rules(), hashRule(r.old), hashRule(r.next), 1)
		if u.Name() != acl.Default || !slices.Equal(words(rotated), words(then.Rules())) {
			return u.Name()
		}
	}
	return ""
}
