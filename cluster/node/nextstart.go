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

	ignoredUsers string // the users in the settings that differ from those of the cluster, in quotes; "": none do
	loadsFetched bool   // the directory has an RDB file, and restore-from has put one there
}

// startCheck compares the next start with the running server from time to time.
type startCheck struct {
	due     time.Duration
	running atomic.Bool // so a stalled disk does not fill the mailbox of the fileWorker
	result  atomic.Pointer[nextStart]
	named   namedUsers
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
	r := cmp.Or(w.secrets.rotation.Load(), new(rotation))
	result := nextStart{loadsFetched: hasFile(n, datadir.Fetched) && hasFile(n, n.Config().DBFilename)}
	var next *acl.Users
	cfg, own, err := settingsAtNextStart(n, present)
	if err == nil {
		result.ignoredUsers = quotedNames(ignoredUsers(n, cfg, present, own, r))
		next, err = usersAtNextStart(n, cfg, present, own)
	}
	if !errors.Is(err, errors.ErrUnsupported) {
		result.fault = err
	}
	if next != nil {
		if changed := changedUsers(present, next, r); changed != nil {
			result.changedUser = changed[0]
		}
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

// settingsAtNextStart returns the settings of a restart and the users that these define, or the error of that start. It
// returns errors.ErrUnsupported if they are not known.
func settingsAtNextStart(n *Node, present *acl.Users) (cfg *config.Config, own *acl.Users, err error) {
	if n.ports.NextSettings == nil {
		return nil, nil, errors.ErrUnsupported
	}
	if cfg, err = n.ports.NextSettings(); err == nil {
		own, err = loadUsers(present, cfg, n.ports.Files)
	}
	return cfg, own, err
}

// usersAtNextStart returns the users after a restart with those settings, or errors.ErrUnsupported if that is not
// known.
func usersAtNextStart(n *Node, cfg *config.Config, present, own *acl.Users) (*acl.Users, error) {
	switch {
	case !n.Clustered() && hasFile(n, cfg.DBFilename+datadir.UsersSuffix): // a start adds the users of a backup
		return nil, errors.ErrUnsupported
	case !clusterOwnsUsers(n):
		return own, nil
	case n.ports.Cluster.OwnsDefault():
		return present, nil
	}
	return acl.RequirePassword(present, cfg.RequirePass)
}

func clusterOwnsUsers(n *Node) bool {
	cluster, ok := n.ports.Cluster.(nodeports.UsersOwner)
	return ok && cluster.OwnsUsers()
}

// hasFile reports whether the server's directory has a file.
func hasFile(n *Node, name string) bool {
	if n.ports.Disk == nil {
		return false
	}
	_, err := n.ports.Disk.Stat(name)
	return err == nil
}

// changedUsers returns the sorted names of the users that differ by more than a rotation of the password.
func changedUsers(present, next *acl.Users, r *rotation) (names []string) {
	words := func(rules string) []string { return slices.Compact(slices.Sorted(strings.FieldsSeq(rules))) }
	for _, u := range slices.Concat(present.All(), next.All()) {
		now, then := present.Get(u.Name()), next.Get(u.Name())
		if now == nil || then == nil {
			names = append(names, u.Name())
			continue
		}
		if now == then || now.Rules() == then.Rules() {
			continue
		}
		rotated := strings.Replace(now.Rules(), hashRule(r.old), hashRule(r.next), 1)
		if u.Name() != acl.Default || !slices.Equal(words(rotated), words(then.Rules())) {
			names = append(names, u.Name())
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}
