package node

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"duva/cache"
	"duva/cluster/acl"
	"duva/cluster/internal/command/rename"
	"duva/cluster/internal/storage/datadir"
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
// It also checks the other limit of what clients may run, rename-command.
func LoadUsers(cfg *config.Config, files FindFile) (*acl.Users, error) {
	users, err := loadUsers(acl.New(catalog), cfg, files)
	if err == nil {
		_, err = rename.New(catalog.Table, cfg.Renames)
	}
	return users, err
}

// loadUsers is LoadUsers. Of users it takes only the commands that they know.
func loadUsers(users *acl.Users, cfg *config.Config, files FindFile) (*acl.Users, error) {
	users, err := settingsUsers(users, cfg)
	if err != nil {
		return nil, err
	}
	if cfg.ACLFile != "" {
		return readACLFile(users, cfg, files)
	}
	var faults []error
	for _, line := range cfg.Users {
		next, err := users.Set(line.Name, append([]string{"reset"}, line.Rules...)...)
		var rule *acl.RuleError
		if errors.As(err, &rule) {
			err = errors.New(rule.Public(line.Rules))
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

// readACLFile returns the users in the file of the setting aclfile. If the file does not name the user "default", that user has the
// password of requirepass. Redis drops the password then, and so opens the server.
func readACLFile(users *acl.Users, cfg *config.Config, files FindFile) (*acl.Users, error) {
	path := cfg.ACLFile
	disk, name, err := files(path)
	var data []byte
	if err == nil {
		data, err = vfs.ReadFile(disk, name, maxACLBytes)
	}
	var text string
	if err == nil {
		text, err = config.PlainText(data)
	}
	if err != nil {
		return nil, fmt.Errorf("Error loading ACLs, opening file '%s': %w", path, err)
	}
	lines, namesDefault := strings.Split(text, "\n"), false
	for i, line := range lines {
		if line = strings.TrimSpace(line); strings.HasPrefix(line, "#") {
			line = ""
		}
		if what := config.Invisible(line); what != "" && !isSavedUser(users, line) {
			return nil, fmt.Errorf("%s:%d has %s: type the line again, or give such a password by its hash", path, i+1, what)
		}
		words := acl.Words(line)
		lines[i], namesDefault = line, namesDefault || len(words) > 1 && words[1] == acl.Default
	}
	if users, err = users.Load(path, strings.Join(lines, "\n")); err != nil || namesDefault {
		return users, err
	}
	return acl.RequirePassword(users, cfg.RequirePass)
}

// isSavedUser reports whether a line is exactly as ACL SAVE writes it. Its names and patterns may have any characters.
func isSavedUser(users *acl.Users, line string) bool {
	loaded, err := users.Load("", line)
	return err == nil && slices.ContainsFunc(loaded.All(), func(u *acl.User) bool { return u.String() == line })
}

// rewrittenUsers returns the users for CONFIG REWRITE. It returns an error if the next start would undo a change of a user, because
// the line of that user is not in the settings file itself.
func (n *Node) rewrittenUsers() ([]config.User, error) {
	cfg, present := n.Config(), n.Users()
	given, err := loadUsers(present, cfg, nil)
	if err != nil {
		return nil, err
	}
	for _, u := range given.All() {
		now := present.Get(u.Name())
		if source := cfg.UserSource(u.Name()); source != "" && (now == nil || now.Rules() != u.Rules()) {
			return nil, fmt.Errorf("the user %s has changed, and its line is not in this file (%s): change the line there and restart, or move it to this file", u.Name(), source)
		}
	}
	return userLines(present), nil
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
		next, err := readACLFile(n.Users(), n.Config(), n.ports.Files)
		if err == nil {
			err = n.discardRestored(datadir.UsersSuffix)
		}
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
			err = vfs.WriteFile(vfs.Private(disk), name, []byte(n.Users().File()))
		}
		if err != nil {
			n.ports.Logger.Error("ACL SAVE failed; the file is unchanged", "error", err)
			err = errors.New(errACLSave)
		} else {
			err = n.discardRestored(datadir.UsersSuffix)
		}
		done(err)
	}, done)
}
