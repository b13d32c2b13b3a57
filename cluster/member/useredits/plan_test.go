package useredits_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cache"
	"duva/cluster/acl"
	"duva/cluster/member/shareddefs"
	"duva/cluster/member/useredits"
	"duva/cluster/topology"
)

var bare = acl.New(acl.NewCatalog(cache.NewTable(cache.Commands)))

// cluster has the nodes a and b, which share a record.
type cluster struct {
	t      *testing.T
	facts  useredits.Facts
	record useredits.Record
}

// file returns a configuration with an aclfile. Its users are separated by commas.
func file(t *testing.T, users string) useredits.Config {
	text := ""
	if users != "" {
		text = "user " + strings.ReplaceAll(users, ", ", "\nuser ")
	}
	loaded, err := bare.Load("", text)
	require.NoError(t, err)
	return useredits.Config{Source: useredits.File, Users: loaded}
}

func newCluster(t *testing.T, users string) *cluster {
	c := &cluster{t: t, facts: useredits.Facts{Members: []string{"a", "b"}, Users: file(t, users).Users}}
	c.start("a", users)
	c.start("b", users)
	return c
}

func (c *cluster) start(node, users string) useredits.Outcome {
	return c.startWith(node, file(c.t, users))
}

func (c *cluster) startWith(node string, config useredits.Config) useredits.Outcome {
	c.facts.Self = node
	o := c.facts.Start(c.record, config)
	users, faults := c.facts.Users.Restore(shareddefs.StoredUsers(o.Changes))
	require.Empty(c.t, faults)
	c.facts.Users, c.record = users, o.Record
	return o
}

// set runs ACL SETUSER, or ACL DELUSER if there are no rules.
func (c *cluster) set(name, rules string) {
	next, err := c.facts.Users.Set(name, acl.Words(rules)...)
	if rules == "" {
		next, _, err = c.facts.Users.Delete(name)
	}
	require.NoError(c.t, err)
	c.record = c.facts.Revoke(c.record, next)
	c.facts.Users = next
}

func (c *cluster) has(users string) {
	c.t.Helper()
	assert.Equal(c.t, file(c.t, users).Users.File(), c.facts.Users.File())
}

func TestAnEditChangesOnlyWhatWasEdited(t *testing.T) {
	for _, test := range []struct{ name, before, command, edited, want string }{
		{"password", "app on >a", "~more", "app on >b", "app on >b ~more"},
		{"permissions", "app on >a", "resetpass >b", "app on >a ~more", "app on >b ~more"},
		{"off", "app on >a", "~more", "app off >a", "app off >a ~more"},
		{"password that a command has replaced", "app on >a", "resetpass >b", "app on >c", "app on >c"},
		{"second password", "app on >a", "resetpass >b", "app on >a >c", "app on >c"},
		{"one of two passwords", "app on >a >b", "<a >c", "app on >a", "app on >c"},
		{"nopass", "app on nopass", "~more", "app on >a", "app on >a ~more"},
		{"user that a command has changed", "app on >a, x on", "~more", "x on", "x on"},
		{"user that a command has created", "x on", "on >a ~more", "x on, app on >b", "x on, app on >b"},
		{"permissions of a deleted user", "app on >a", "", "app on >a ~more", ""},
		{"password of a deleted user", "app on >a", "", "app on >b", "app on >b"},
	} {
		t.Run(test.name, func(t *testing.T) {
			c := newCluster(t, test.before)
			c.set("app", test.command)
			c.start("a", test.edited)
			c.has(test.want)
			assert.Empty(t, c.start("b", test.edited).Changes)
		})
	}
}

func TestTheSecondNodeDoesNotUndoACommand(t *testing.T) {
	c := newCluster(t, "app on >a, gone on >a")
	c.start("a", "app on >b ~edited")
	c.set("app", "resetpass >c resetkeys ~set")
	c.set("gone", "on >again")
	c.start("b", "app on >b ~edited")
	c.has("app on >c ~set, gone on >again")
}

func TestAPasswordThatACommandRevokedStaysRevoked(t *testing.T) {
	c := newCluster(t, "app on >a")
	c.set("app", "resetpass >b") // the operator also edits the files, but restarts no node
	c.set("app", "resetpass >c")
	for _, node := range c.facts.Members {
		assert.Equal(t, []string{"app"}, c.start(node, "app on >b").Waiting)
	}
	c.has("app on >c")
}

func TestAnEditedCopyOfAnOldFileNeitherRevivesNorDeletes(t *testing.T) {
	c := newCluster(t, "app on >a")
	c.start("a", "app on >b, added on >a")
	assert.Equal(t, []string{"added", "app"}, c.start("a", "app on >a, other on >a").Waiting)
	c.has("app on >b, added on >a, other on >a")
}

func TestANodeThatWasNeverRestartedDoesNotVoteForItsFile(t *testing.T) {
	c := newCluster(t, "app on >a")
	c.start("a", "app on >b")
	c.start("a", "app on >a")
	c.has("app on >b")
	c.start("b", "app on >a")
	c.has("app on >a")
}

func TestNewNodesApplyAnEditOnceNoOtherIsLeft(t *testing.T) {
	c := newCluster(t, "app on >a")
	c.facts.Members = []string{"b", "c"}
	c.start("c", "app on >b")
	c.has("app on >a")
	c.facts.Members = []string{"c", "d"}
	c.start("d", "app on >b")
	c.has("app on >b")

	c.facts.Members = []string{"e"}
	c.start("e", "app on >a")
	c.has("app on >b")
}

func TestRemovingTheLastUserLineNeedsAllNodes(t *testing.T) {
	lines, none := file(t, "app on >a"), useredits.Config{Users: bare}
	lines.Source = useredits.Lines
	c := &cluster{t: t, facts: useredits.Facts{Members: []string{"a", "b"}, Users: lines.Users}}
	c.startWith("a", lines)
	c.startWith("b", lines)
	c.startWith("a", none)
	c.has("app on >a")
	c.startWith("b", none)
	c.has("")
}

func TestTheFirstRecordChangesNothing(t *testing.T) {
	c := &cluster{t: t, facts: useredits.Facts{Members: []string{"a"}, Users: file(t, "app on >set, same on").Users}}
	for range 2 {
		c.start("a", "app on >a, new on, same on")
		assert.Equal(t, []string{"app", "new"}, c.facts.Differing(file(t, "app on >a, new on, same on")))
	}
	c.has("app on >set, same on")
}

func TestARecordOfTheMostUsersFits(t *testing.T) {
	simtest.Slow(t)
	edition := func(n int) string {
		users := []string{fmt.Sprint("app on >", n)}
		for i := range acl.MaxUsers - 2 {
			users = append(users, fmt.Sprintf("user%d on >secret", i))
		}
		return strings.Join(users, ", ")
	}
	c := newCluster(t, edition(0))
	c.facts.Members = append(c.facts.Members, "c")
	c.start("c", edition(1))
	o := c.start("a", edition(2))
	assert.LessOrEqual(t, len(o.Record), topology.MaxRecordBytes)
	assert.True(t, slices.ContainsFunc(o.Changes, func(c topology.TextChange) bool { return c.Name == "app" }))
}
