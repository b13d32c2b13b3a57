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

// maxHadUsersBytes limits the file datadir.HadUsers. A larger one is not read, so deleted users go unreported.
const maxHadUsersBytes = 16 << 20

// ignoredUsers returns the users whose configuration has no effect, because the users of the cluster take precedence.
// own has the users of the configuration.
//
// A user that the configuration has never defined is managed with ACL SETUSER, and is not reported. But deleting a line
// is meant to revoke its user, so a file in the directory remembers each name until the cluster has dropped that user.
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
	if !ownsDefault && !hasName(defined, acl.Default) { // requirepass still applies
		changed = slices.DeleteFunc(changed, func(name string) bool { return name == acl.Default })
	}
	named := &n.nodeActor.watched.start.named
	deleted := named.deleted(n.ports.Disk, defined, changed)
	named.current = n.ports.Cluster.Obstacle() == ""
	if !clusterOwnsUsers(n) {
		return nil
	}
	ignored := slices.DeleteFunc(changed, func(name string) bool { return !hasName(defined, name) })
	// The finding password-ignored covers a password from a file of its own.
	requires := cfg.RequirePass != "" && cfg.PasswordFile == "" && !hasName(defined, acl.Default)
	refused := requires && present.Authenticate(acl.Default, []byte(cfg.RequirePass)) == nil
	if ownsDefault && refused && !slices.Contains(deleted, acl.Default) {
		ignored = slices.Insert(ignored, 0, acl.Default)
	}
	return append(ignored, deleted...)
}

// definedUsers returns the sorted names of the users that a configuration defines. own has its users, and bare those
// that it would have without its aclfile and user lines.
func definedUsers(own, bare *acl.Users) (names []string) {
	for _, u := range own.All() {
		if u.Name() != acl.Default || u.Rules() != bare.Default().Rules() {
			names = append(names, u.Name())
		}
	}
	slices.Sort(names)
	return names
}

// namedUsers remembers the users that a node's configuration has defined. The fileWorker owns it.
type namedUsers struct {
	text    string // stands in for the file datadir.HadUsers at a node without a disk
	current bool   // the node was ready at the last check, so it has learned the users of its cluster by now
}

// deleted returns the changed users that the configuration once defined but no longer does. It stores their names for
// the next check, together with the defined ones. After a disk error, the next check tries again.
func (nu *namedUsers) deleted(disk vfs.Disk, defined, changed []string) (deleted []string) {
	had := nu.text
	if disk != nil {
		stored, err := vfs.ReadFile(disk, datadir.HadUsers, maxHadUsersBytes)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		had = string(stored)
	}
	keep := slices.Clone(defined)
	for name := range strings.SplitSeq(had, "\n") {
		switch {
		case name == "" || hasName(defined, name):
		case hasName(changed, name):
			deleted = append(deleted, name)
			keep = append(keep, name)
		case !nu.current: // the log may still bring the user
			keep = append(keep, name)
		}
	}
	switch text := strings.Join(keep, "\n"); {
	case disk == nil:
		nu.text = text
	case text == had:
	case text == "":
		_ = vfs.Erase(disk, datadir.HadUsers)
	default:
		_ = vfs.WriteFile(disk, datadir.HadUsers, []byte(text))
	}
	return deleted
}

// hasName reports whether a sorted list contains a name.
func hasName(sorted []string, name string) bool {
	_, found := slices.BinarySearch(sorted, name)
	return found
}

// quotedNames lists the first names for a sentence.
func quotedNames(names []string) string {
	const most = 20
	var quoted []string
	for _, name := range names[:min(len(names), most)] {
		quoted = append(quoted, fmt.Sprintf("%.100q", name))
	}
	if len(names) > most {
		quoted = append(quoted, fmt.Sprintf("and %d more", len(names)-most))
	}
	return strings.Join(quoted, ", ")
}
