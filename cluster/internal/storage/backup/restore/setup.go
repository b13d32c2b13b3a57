package restore

import (
	"context"
	"fmt"
	"iter"
	"regexp"
	"slices"
	"strconv"

	"duva/cluster/acl"
	"duva/cluster/internal/outbound"
	"duva/cluster/internal/storage/backup"
)

// Setup returns the present state that a restore needs beside the RDB file. Any goroutine may call it.
func (r *Restorer) Setup() backup.Setup {
	s := backup.Setup{
		Users:    backup.Items(rulesOf(r.Users), rulesOf(r.Node.Users())),
		Settings: backup.Items(r.Config.Shared(), r.Node.Config().Shared()),
	}
	if r.Cluster != nil && r.sharded() {
		s.Split, s.Factor, s.StartFactor = r.Config.Replicated, r.Cluster.Factor(), r.Config.ReplicationFactor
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

// restoreShape divides the keys as the old cluster did, if this one is of the same kind. Otherwise they may not fit.
func (r *Restorer) restoreShape(ctx context.Context, s backup.Setup) (err error) {
	if s.Factor == 0 || s.Split != r.Config.Replicated {
		return nil
	}
	if s.StartFactor == r.Config.ReplicationFactor && s.Factor != r.Cluster.Factor() {
		_, err = r.ask(ctx, 0, "CLUSTER", "FACTOR", strconv.Itoa(s.Factor))
	}
	if err == nil && s.Split && !r.sharded() {
		_, err = r.ask(ctx, 0, "CLUSTER", "SPLIT", "FORCE")
	}
	return err
}

// invalid matches the errors about a user or a setting that no further attempt would mend.
var invalid = regexp.MustCompile(`Error in ACL SETUSER|CONFIG SET|the limit is`)

// restoreSetup sets the users and settings that the server lacks. It describes those that the server has refused,
// and a password that its own settings have dropped.
func (r *Restorer) restoreSetup(ctx context.Context, s backup.Setup) (refused []string, err error) {
	set := func(kind string, name backup.Text, shards iter.Seq[int], command ...string) error {
		for shard := range shards {
			_, err := r.ask(ctx, shard, command...)
			if err != nil && invalid.MatchString(err.Error()) { // the reply may quote a hash
				refused = append(refused, fmt.Sprintf("this server refuses the %s %q of the manifest", kind, name))
				return nil
			}
			if err != nil {
				return fmt.Errorf("the %s %q: %w", kind, name, err)
			}
		}
		r.Log.Info("restored from the backup", kind, string(name))
		return nil
	}
	for _, item := range backup.Lacking(s.Settings, r.Config.Shared()) {
		err = set("setting", item.Name, r.ShardOfEachLeader, "CONFIG", "SET", string(item.Name), string(item.Value))
		if err != nil {
			return nil, err
		}
	}
	users := backup.Lacking(s.Users, rulesOf(r.Users))
	for _, item := range users {
		err = set("user", item.Name, slices.Values([]int{0}), userCommand(item)...)
		if err != nil {
			return nil, err
		}
	}
	if isOpen(rulesOf(r.Users)[acl.Default]) && guardsDefault(s.Users) && !guardsDefault(users) {
		refused = append(refused, "the user default needs no password here, unlike in the backup: set requirepass")
	}
	return refused, nil
}

// guardsDefault reports whether some users include a default user that is disabled or has a password.
func guardsDefault(users []backup.Item) bool {
	guarded := func(user backup.Item) bool { return user.Name == acl.Default && !isOpen(string(user.Value)) }
	return slices.ContainsFunc(users, guarded)
}

// isOpen reports whether anybody can log in as the user with these rules.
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

// ask runs a command with all rights at the leader of a shard, and returns the text of the reply.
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
