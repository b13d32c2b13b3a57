package restore

import (
	"context"
	"fmt"
	"iter"
	"regexp"
	"slices"
	"strconv"

	"duva/cluster/acl"
	"duva/cluster/backup"
	"duva/cluster/netio/outbound"
)

// Setup returns the current state that a restore needs in addition to the RDB file. It is safe for concurrent use.
func (r *Restorer) Setup() backup.Setup {
	s := backup.Setup{
		Users:    backup.Items(rulesOf(r.Users), rulesOf(r.Node.Users())),
		Settings: backup.Items(r.Config.Shared(), r.Node.Config().Shared()),
	}
	if r.Cluster != nil && r.sharded() {
		s.Split, s.Factor, s.StartFactor = r.Config.Replicated, r.Cluster.Factor(), r.Config.ReplicationFactor
	}
	if r.Cluster != nil && (r.sharded() || !r.Config.Replicated) {
		s.SpreadKeys = r.Node.Layout().Spread.String()
	}
	return s
}

func rulesOf(users *acl.Users) map[string]string {
	rules := map[string]string{}
	for _, u := range users.All() {
		rules[u.Name()] = u.Rules()
	}
	return rules
}

func (r *Restorer) sharded() bool { return len(r.Node.RoutedLayout().Present()) > 1 }

// restoreShape shards the keys as the old cluster did, provided that both clusters have the same replicated setting.
// Without those shards, the keys might not fit in memory.
func (r *Restorer) restoreShape(ctx context.Context, s backup.Setup) (err error) {
	if s.Factor == 0 || s.Split != r.Config.Replicated {
		return nil
	}
	switch {
	case s.Factor == r.Cluster.Factor():
	case s.StartFactor == r.Config.ReplicationFactor:
		_, err = r.ask(ctx, 0, "CLUSTER", "FACTOR", strconv.Itoa(s.Factor))
	default:
		r.Log.Warn("replication-factor overrides the old cluster's factor: use CLUSTER FACTOR to change it",
			"setting", r.Config.ReplicationFactor, "old", s.Factor)
	}
	if err == nil && s.Split && !r.sharded() {
		_, err = r.ask(ctx, 0, "CLUSTER", "SPLIT", "FORCE")
	}
	return err
}

// usersToRestore returns the users in s, prepared for backup.ItemsToRestore.
//
// Users that the old cluster stored itself must override this server's configuration, as they would have when that
// cluster restarted. So their Item.Start is set to this server's configured rules, and the configuration doesn't count
// as edited. The exception is a stored default user that needs no password, which doesn't override one that does.
func (r *Restorer) usersToRestore(s backup.Setup) []backup.Item {
	if !s.StoredUsers {
		return s.Users
	}
	own, stored := rulesOf(r.Users), map[string]string{}
	var usual []backup.Item
	for _, user := range s.Users {
		opens := isOpen(string(user.Value)) && !isOpen(own[acl.Default])
		if user.Name == acl.Default && (!s.StoredDefault || opens) {
			usual = append(usual, user)
			delete(own, acl.Default)
		} else {
			stored[string(user.Name)] = string(user.Value)
		}
	}
	users := backup.Items(own, stored)
	for _, user := range users {
		if user.Start != "" && user.Start != user.Value {
			r.Log.Warn("an ACL user differs from the configuration, because it was changed or missing in the "+
				"recovered cluster", "user", string(user.Name), "exists", user.Value != "")
		}
	}
	return append(users, usual...)
}

// invalid matches the errors about a user or a setting that a retry would not fix.
var invalid = regexp.MustCompile(`Error in ACL SETUSER|CONFIG SET|the limit is`)

// restoreSetup applies the users and settings that the server is missing. It returns a warning for each one that the
// server rejects, and another if the server's configuration has dropped the default user's password.
func (r *Restorer) restoreSetup(ctx context.Context, s backup.Setup) (refused []string, err error) {
	set := func(kind string, name backup.Text, shards iter.Seq[int], command ...string) error {
		for shard := range shards {
			_, err := r.ask(ctx, shard, command...)
			if err != nil && invalid.MatchString(err.Error()) { // don't report the reply, which may quote a hash
				refused = append(refused, fmt.Sprintf("this server rejected the %s %q from the backup's manifest",
					kind, name))
				return nil
			}
			if err != nil {
				return fmt.Errorf("the %s %q: %w", kind, name, err)
			}
		}
		r.Log.Info("restored from the backup", kind, string(name))
		return nil
	}
	for _, item := range backup.ItemsToRestore(s.Settings, r.Config.Shared()) {
		err = set("setting", item.Name, r.ShardOfEachLeader, "CONFIG", "SET", string(item.Name), string(item.Value))
		if err != nil {
			return nil, err
		}
	}
	users := backup.ItemsToRestore(s.Users, rulesOf(r.Users))
	for _, item := range users {
		err = set("user", item.Name, slices.Values([]int{0}), userCommand(item)...)
		if err != nil {
			return nil, err
		}
	}
	if isOpen(rulesOf(r.Users)[acl.Default]) && guardsDefault(s.Users) && !guardsDefault(users) {
		refused = append(refused, "the default user needs no password here, but did in the backup: set requirepass")
	}
	return refused, nil
}

// guardsDefault reports whether users includes a default user that is disabled or has a password.
func guardsDefault(users []backup.Item) bool {
	guarded := func(user backup.Item) bool { return user.Name == acl.Default && !isOpen(string(user.Value)) }
	return slices.ContainsFunc(users, guarded)
}

// isOpen reports whether a user with these rules is enabled and needs no password.
func isOpen(rules string) bool {
	words := acl.Words(rules)
	return slices.Contains(words, "on") && slices.Contains(words, "nopass")
}

func userCommand(user backup.Item) []string {
	if user.Value == "" {
		return []string{"ACL", "DELUSER", string(user.Name)}
	}
	return append([]string{"ACL", "SETUSER", string(user.Name), "reset"}, acl.Words(string(user.Value))...)
}

// ask runs a command with full permissions on a shard's leader, and returns the reply's text.
func (r *Restorer) ask(ctx context.Context, shard int, command ...string) (string, error) {
	nc, err := r.Dial(ctx, shard)
	if err != nil {
		return "", err
	}
	c := &outbound.RedisConn{Conn: outbound.NewConn(ctx, nc), Name: "the server"}
	defer c.Close()
	v, err := c.Ask(command...)
	return string(v.Text), err
}
