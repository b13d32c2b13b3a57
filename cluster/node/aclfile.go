package node

import (
	"errors"
	"fmt"

	"duva/cache"
	"duva/cluster/acl"
	"duva/config"
	"duva/persist/vfs"
)

// maxACLBytes limits the size of a file of users.
const maxACLBytes = 16 << 20

// Replies of redis src/acl.c.
const (
	errNoACLFile = "ERR This Redis instance is not configured to use an ACL file. You may want to specify users via the ACL SETUSER " +
		"command and then issue a CONFIG REWRITE (assuming you have a Redis configuration file set) in order to store users in the Redis configuration."
	errACLSave = "There was an error trying to save the ACLs. Please check the server logs for more information"
)

// LoadUsers returns the users that a server begins with: those of the setting aclfile, or those of the lines with the
// setting user. An error names all faults, but no passwords.
func LoadUsers(cfg *config.Config, files FindFile) (*acl.Users, error) {
	users, err := settingsUsers(acl.New(catalog), cfg)
	if err != nil {
		return nil, err
	}
	if cfg.ACLFile != "" {
		return readACLFile(users, cfg.ACLFile, files)
	}
	var faults []error
	for _, line := range cfg.Users {
		next, err := users.Set(line.Name, append([]string{"reset"}, line.Rules...)...)
		var rule *acl.RuleError
		if errors.As(err, &rule) {
			err = errors.New(rule.Reason) // the rule may have a password
		}
		if err != nil {
			faults = append(faults, fmt.Errorf("user %s: %w", line.Name, err))
			continue
		}
		users = next
	}
	return users, errors.Join(faults...)
}

// settingsUsers returns the users of a server whose settings name no user: only "default", with requirepass as password.
func settingsUsers(users *acl.Users, cfg *config.Config) (*acl.Users, error) {
	return acl.RequirePassword(users.Fresh().OpenChannels(cfg.ACLPubSub == "allchannels"), cfg.RequirePass)
}

// BareUsers returns the users that this server would have if its settings named none. Any goroutine may call it.
func (n *Node) BareUsers() *acl.Users {
	users, err := settingsUsers(n.Users(), n.Config())
	if err != nil {
		panic("node: the default user cannot get a password: " + err.Error())
	}
	return users
}

// readACLFile returns the users in a file.
func readACLFile(users *acl.Users, path string, files FindFile) (*acl.Users, error) {
	disk, name, err := files(path)
	var text []byte
	if err == nil {
		text, err = vfs.ReadFile(disk, name, maxACLBytes)
	}
	if err != nil {
		return nil, fmt.Errorf("Error loading ACLs, opening file '%s': %w", path, err)
	}
	return users.Load(path, string(text))
}

// userLines returns the users as lines of a settings file.
func userLines(users *acl.Users) (lines []config.User) {
	for _, u := range users.All() {
		lines = append(lines, config.User{Name: u.Name(), Rules: acl.Words(u.Rules())})
	}
	return lines
}

// aclLoad: ACL LOAD. In a cluster, the file of this node replaces the users of all nodes.
func aclLoad(a *nodeActor, c *Client, call *cache.Call) {
	n, path := a.node, a.node.Config().ACLFile
	if path == "" || n.ports.Files == nil {
		call.Reply.Error(errNoACLFile)
		return
	}
	done := c.laterOK("ERR ")
	n.withFiles(func() {
		next, err := readACLFile(n.Users(), path, n.ports.Files)
		if err != nil {
			done(err)
			return
		}
		n.changeUsers(func(*acl.Users) (*acl.Users, error) { return next, nil }, done)
	}, done)
}

// aclSave: ACL SAVE
func aclSave(a *nodeActor, c *Client, call *cache.Call) {
	n, path := a.node, a.node.Config().ACLFile
	if path == "" || n.ports.Files == nil {
		call.Reply.Error(errNoACLFile)
		return
	}
	done := c.laterOK("ERR ")
	n.withFiles(func() {
		disk, name, err := n.ports.Files(path)
		if err == nil {
			err = vfs.WriteFile(disk, name, []byte(n.Users().File()))
		}
		if err != nil {
			n.ports.Logger.Error("ACL SAVE failed; the file is unchanged", "error", err)
			err = errors.New(errACLSave)
		}
		done(err)
	}, done)
}
