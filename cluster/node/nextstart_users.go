package node

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"duva/cluster/acl"
	"duva/cluster/internal/storage/datadir"
	"duva/config"
	"duva/persist/vfs"
)

// maxHadUsersBytes limits the size of datadir.HadUsers. A larger file is not read, so deleted users go unreported.
const maxHadUsersBytes = 16 << 20

// ignoredUsers returns the users whose configuration has no effect, because the cluster's users take precedence. The
// argument present holds the users in effect, and own holds those from the configuration.
//
// A user that the configuration has never defined is managed with ACL SETUSER, and is not reported. Deleting a user's
// line, however, is meant to revoke that user, so a file in the data directory remembers each name until the cluster
// has dropped it.
func ignoredUsers(n *Node, cfg *config.Config, present, own *acl.Users, r *rotation) []string {
	if !n.Clustered() {
		return nil
	}
	bare, err := settingsUsers(present, cfg)
	if err != nil {
		return nil
	}
	defined, changed := definedUsers(own, bare), changedUsers(present, own, r)
	ownsDefault := n.ports.Cluster.OwnsDefault()
	// If the cluster does not store the default user, this node's requirepass setting still applies to that user.
	if !ownsDefault && !hasName(defined, acl.Default) {
		changed = slices.DeleteFunc(changed, func(name string) bool { return name == acl.Default })
	}
	named := &n.nodeActor.watched.start.named
	if cfg.ACLFile == "" && len(cfg.Users) == 0 {
		named.known = true
	}
	deleted := named.deleted(n.ports.Disk, defined, changed, n.ports.Cluster.Obstacle() == "")
	if !clusterOwnsUsers(n) {
		return nil
	}
	ignored := slices.DeleteFunc(changed, func(name string) bool { return !hasName(defined, name) })
	// A password from a separate file is covered by the password-ignored finding.
	requires := cfg.RequirePass != "" && cfg.PasswordFile == "" && !hasName(defined, acl.Default)
	refused := requires && present.Authenticate(acl.Default, []byte(cfg.RequirePass)) == nil
	if ownsDefault && refused && !slices.Contains(deleted, acl.Default) {
		ignored = slices.Insert(ignored, 0, acl.Default)
	}
	return append(ignored, deleted...)
}

// rememberUsers records the users of an aclfile that was just loaded or saved, because the node may stop before its
// next check. It runs on the fileWorker.
func rememberUsers(n *Node, users *acl.Users) {
	if n.Clustered() && n.ports.NextSettings != nil {
		n.nodeActor.watched.start.named.add(n.ports.Disk, definedUsers(users, n.BareUsers()))
	}
}

// definedUsers returns the sorted names of the users that a configuration defines. The argument own holds all of its
// users, and bare holds the users that it would have without its aclfile and user lines.
func definedUsers(own, bare *acl.Users) (names []string) {
	for _, u := range own.All() {
		if u.Name() != acl.Default || u.Rules() != bare.Default().Rules() {
			names = append(names, u.Name())
		}
	}
	slices.Sort(names)
	return names
}

// namedUsers remembers the users that a node's configuration has defined. It is owned by the fileWorker.
type namedUsers struct {
	wasReady bool // the node was ready at the last check, so it knows its cluster's users by now

	// The remaining fields are only used on a diskless node.
	text  string // stands in for the file datadir.HadUsers
	known bool   // text is valid, or the configuration has no aclfile or user lines
}

// deleted returns the users that were removed from the configuration, but are still in effect. It stores their names
// for the next check, together with the names that the configuration defines now. After a disk error, the next check
// retries. The argument changed lists the users that differ between the cluster and the configuration.
//
// If the earlier names are unknown, every user that the cluster has when the node becomes ready is assumed to have been
// defined. A spurious warning does less harm than a revoked password that silently keeps working.
func (nu *namedUsers) deleted(disk vfs.Disk, defined, changed []string, ready bool) (deleted []string) {
	mayForget := nu.wasReady
	nu.wasReady = ready
	text, known, err := nu.load(disk)
	if err != nil || !known && !ready {
		return nil
	}
	had := changed
	if known {
		had = strings.Split(text, "\n")
	}
	keep := slices.Clone(defined)
	for _, name := range had {
		switch {
		case name == "" || hasName(defined, name):
		case hasName(changed, name):
			deleted = append(deleted, name)
			keep = append(keep, name)
		case !mayForget: // the user may still arrive through the log
			keep = append(keep, name)
		}
	}
	if next := strings.Join(keep, "\n"); next != text || !known {
		nu.store(disk, next)
	}
	return deleted
}

// add stores additional names. It does nothing while the earlier names are unknown, because a later check has to
// reconstruct those first.
func (nu *namedUsers) add(disk vfs.Disk, names []string) {
	text, known, err := nu.load(disk)
	if err != nil || !known {
		return
	}
	if text != "" {
		names = slices.Concat(names, strings.Split(text, "\n"))
	}
	if next := strings.Join(slices.Compact(slices.Sorted(slices.Values(names))), "\n"); next != text {
		nu.store(disk, next)
	}
}

// load returns the stored names, one per line. They may be unknown on a diskless node that has just started. They are
// also unknown if the file is empty, which is how release 0.10.0 wrote it.
func (nu *namedUsers) load(disk vfs.Disk) (text string, known bool, err error) {
	if disk == nil {
		return nu.text, nu.known, nil
	}
	stored, err := vfs.ReadFile(disk, datadir.HadUsers, maxHadUsersBytes)
	if errors.Is(err, fs.ErrNotExist) {
		return "", true, nil
	}
	return string(stored), len(stored) > 0, err
}

func (nu *namedUsers) store(disk vfs.Disk, text string) {
	switch {
	case disk == nil:
		nu.text = text
		nu.known = true
	case text == "":
		_ = vfs.Erase(disk, datadir.HadUsers)
	default:
		_ = vfs.WriteFile(disk, datadir.HadUsers, []byte(text))
	}
}

// hasName reports whether a sorted list contains a name.
func hasName(sorted []string, name string) bool {
	_, found := slices.BinarySearch(sorted, name)
	return found
}

// quotedNames formats up to 20 names for use in a sentence.
func quotedNames(names []string) string {
	const maxNames = 20
	var quoted []string
	for _, name := range names[:min(len(names), maxNames)] {
		quoted = append(quoted, fmt.Sprintf("%.100q", name))
	}
	if len(names) > maxNames {
		quoted = append(quoted, fmt.Sprintf("and %d more", len(names)-maxNames))
	}
	return strings.Join(quoted, ", ")
}
