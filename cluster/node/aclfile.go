package node

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strings"

	"duva/cache"
	"duva/cluster/acl"
	"duva/cluster/session/rename"
	"duva/config"
	"duva/persist/datadir"
	"duva/persist/vfs"
	"duva/resp"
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
	for _, line := range withCopyMarked(cfg.Users, cfg.PasswordSource().Replaced) {
		if line.Name == acl.Default {
			line.Rules = renewCopy(line.Rules, cfg.RequirePass)
		}
		next, err := users.Set(line.Name, "reset") // separately, because the line may have the greatest length
		if err == nil {
			next, err = next.Set(line.Name, line.Rules...)
		}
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
	data, err := readAt(files, path)
	var text string
	if err == nil {
		text, err = config.PlainText(data)
	}
	if err != nil {
		return nil, fmt.Errorf("Error loading ACLs, opening file '%s': %w", path, err)
	}
	lines, namesDefault := strings.Split(text, "\n"), false
	for i, line := range lines {
		if config.Invisible(line) != "" && !isSavedUser(users, line) {
			line = strings.TrimSpace(line) // in a saved line, a trailing no-break space belongs to the last rule
		}
		if strings.HasPrefix(strings.TrimSpace(line), "#") {
			line = ""
		}
		if what := config.Invisible(line); what != "" && !isSavedUser(users, line) {
			return nil, fmt.Errorf("%s:%d has %s: type the line again, or give such a password by its hash", path, i+1, what)
		}
		if words := acl.Words(line); isDefault(words) {
			namesDefault = true
			line = strings.Join(renewCopy(words, cfg.RequirePass), " ")
		}
		lines[i] = line
	}
	if users, err = users.Load(path, strings.Join(lines, "\n")); err != nil || namesDefault {
		return users, err
	}
	return acl.RequirePassword(users, cfg.RequirePass)
}

// readAt returns the content of a file with users or a password.
func readAt(files FindFile, path string) ([]byte, error) {
	disk, name, err := files(path)
	if err != nil {
		return nil, err
	}
	return vfs.ReadFile(disk, name, maxACLBytes)
}

// isDefault reports whether the words of a line define the user default.
func isDefault(words []string) bool {
	return len(words) > 1 && strings.EqualFold(words[0], "user") && words[1] == acl.Default
}

// isSavedUser reports whether a line is exactly as ACL SAVE writes it. Its names and patterns may have any characters.
func isSavedUser(users *acl.Users, line string) bool {
	if words := acl.Words(line); isDefault(words) {
		line = strings.Join(renewCopy(words, ""), " ")
	}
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
	password := cfg.RequirePass
	if !cfg.PasswordSource().Rewritten {
		password = lastingPassword(cfg, n.ports.Files)
	}
	return withCopyMarked(userLines(present), password), nil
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
	done := c.awaitUsers((*resp.Reply).OK)
	n.withFiles(func() {
		next, err := readACLFile(n.Users(), n.Config(), n.ports.Files)
		if err == nil {
			err = n.discardRestored(datadir.UsersSuffix)
		}
		if err != nil {
			done(err)
			return
		}
		n.changeUsers(func(*acl.Users) (*acl.Users, error) { return next, nil }, func(err error) {
			if err != nil {
				done(err)
				return
			}
			n.adoptUsers(next, func() { done(nil) })
		})
	}, done)
}

// adoptUsers tells the cluster, if there is one, which users the aclfile has, and then calls done.
func (n *Node) adoptUsers(users *acl.Users, done func()) {
	if n.Clustered() {
		n.ports.Cluster.AdoptUsers(users, done)
		return
	}
	done()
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
		users := n.Users()
		text := markCopyIn(users.File(), lastingPassword(n.Config(), n.ports.Files))
		err := checkLength(len(text), maxACLBytes, "delete users or shorten their rules")
		if err == nil {
			err = writePrivate(n.ports.Files, path, text)
		}
		if err != nil {
			n.ports.Logger.Error("ACL SAVE failed; the file is unchanged", "error", err)
			done(errors.New(errACLSave))
			return
		}
		err = n.discardRestored(datadir.UsersSuffix)
		n.adoptUsers(users, func() { done(err) })
	}, done)
}

// A stored line for the user default replaces requirepass. If that user has its password from requirepass, the line
// must not keep it in force after the source has changed. So CONFIG REWRITE and ACL SAVE mark the hash as a copy, by
// writing it twice, and a start replaces such a pair by requirepass:
//
//	user default on #5e88.. #5e88.. ~* &* +@all
//
// Redis and older releases read the pair as one password. So does a start without requirepass. If the line or the hash
// were left out instead, these would open the server or lock its clients out.

// hashRule returns the rule that gives a user a password by its hash.
func hashRule(password string) string { return fmt.Sprintf("#%x", sha256.Sum256([]byte(password))) }

// copyIn returns the index of the marked copy among some rules, or -1.
func copyIn(rules []string) int {
	for i := 1; i < len(rules); i++ {
		if rules[i] == rules[i-1] && strings.HasPrefix(rules[i], "#") {
			return i - 1
		}
	}
	return -1
}

// unmarkedIn returns the index of a password's hash among rules that have no marked copy yet, or -1.
func unmarkedIn(rules []string, password string) int {
	if password == "" || copyIn(rules) >= 0 {
		return -1
	}
	return slices.Index(rules, hashRule(password))
}

// renewCopy returns rules with a password in the place of their marked copy. "" keeps the copy.
func renewCopy(rules []string, password string) []string {
	at := copyIn(rules)
	if at < 0 {
		return rules
	}
	rule := rules[at]
	if password != "" {
		rule = hashRule(password)
	}
	return slices.Replace(slices.Clone(rules), at, at+2, rule)
}

// withCopyMarked returns users in which the hash of a password is marked, if the user default has it.
func withCopyMarked(users []config.User, password string) []config.User {
	users = slices.Clone(users)
	for i, u := range users {
		if at := unmarkedIn(u.Rules, password); at >= 0 && u.Name == acl.Default {
			users[i].Rules = slices.Insert(slices.Clone(u.Rules), at, u.Rules[at])
		}
	}
	return users
}

// markCopyIn is withCopyMarked for the text of a file.
func markCopyIn(text, password string) string {
	lines, rule := strings.Split(text, "\n"), hashRule(password)
	for i, line := range lines {
		if words := acl.Words(line); isDefault(words) && unmarkedIn(words, password) >= 0 {
			lines[i] = strings.Replace(line, rule, rule+" "+rule, 1)
		}
	}
	return strings.Join(lines, "\n")
}

// lastingPassword returns requirepass, or "" if CONFIG SET has changed it, so that the next start gets another one.
func lastingPassword(cfg *config.Config, files FindFile) string {
	next := cfg.PasswordSource().Start
	if next != cfg.RequirePass && cfg.PasswordFile != "" {
		next, _ = cfg.ReadPassword(func(path string) ([]byte, error) { return readAt(files, path) }) // "" after an error
	}
	if next != cfg.RequirePass {
		return ""
	}
	return next
}

// followRotation prepares the next start after the password file has changed. It marks the copy of the old password
// that an older release has stored.
func followRotation(n *Node, old string) {
	cfg, log := n.Config(), n.ports.Logger
	if path := cmp.Or(cfg.ACLFile, cfg.File); path != "" {
		data, err := readAt(n.ports.Files, path)
		text := markCopyIn(string(data), old)
		if text != string(data) {
			if err = writePrivate(n.ports.Files, path, text); err == nil {
				log.Info("the stored password of the user default now follows requirepass", "file", path)
			}
		}
		if err != nil {
			log.Warn("this file may keep the old password in force: check its line for the user default", "error", err)
		}
	}
}

// ignoresPasswordFile reports whether the user default is enabled, but refuses the password in the file of requirepass.
// changed is nil if that file has not changed since the start.
func ignoresPasswordFile(n *Node, changed *rotation) bool {
	cfg, users := n.Config(), n.Users()
	if cfg.PasswordFile == "" && changed == nil {
		return false
	}
	password := cfg.PasswordSource().Start
	if changed != nil {
		password = changed.next
	}
	return users.Authenticate(acl.Default, []byte(password)) == nil && slices.Contains(users.Default().Flags(), "on")
}

// checkLength returns an error if a file would be too long for the next start to read it.
func checkLength(bytes, limit int, remedy string) error {
	if bytes > limit {
		return fmt.Errorf("the file would have %d bytes, but the server reads at most %d: %s", bytes, limit, remedy)
	}
	return nil
}

// writePrivate replaces a file that has the hashes of passwords.
func writePrivate(files FindFile, path, text string) error {
	disk, name, err := files(path)
	if err != nil {
		return err
	}
	return vfs.WriteFile(vfs.Private(disk), name, []byte(text))
}
