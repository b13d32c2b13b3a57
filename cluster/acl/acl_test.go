package acl_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cache"
	"duva/cluster/acl"
	"duva/cluster/node"
	"duva/cluster/session"
)

// table has all commands of the server.
var table = cache.NewTable(cache.Commands, session.Commands, node.Commands)

var catalog = acl.NewCatalog(table)

func newUsers() *acl.Users { return acl.New(catalog) }

func split(command string) (args [][]byte) {
	for word := range strings.FieldsSeq(command) {
		args = append(args, []byte(word))
	}
	return args
}

func TestRulesDecideWhichCommandsRun(t *testing.T) {
	for _, tt := range []struct {
		rules, command, want string
	}{
		{"", "get a", "run the 'get' command"},
		{"", "auth a", ""},
		{"+@all ~*", "get a", ""},
		{"+get ~a*", "get b", "access the 'b' key"},
		{"+get ~b ~a*", "get abc", ""},
		{"+mset ~a*", "mset a1 b1 c b2", "access the 'c' key"},
		{"+@string %R~r* %W~w*", "get w1", "access the 'w1' key"},
		{"+@string %R~r* %W~w*", "set w1 v", ""},
		{"+@string %R~r* %W~w*", "set w1 v get", "access the 'w1' key"},
		{"+@string %R~r* %W~w*", "append r v", "access the 'r' key"},
		{"+@string %R~r* %W~w*", "strlen w", ""}, // neither reads the value nor changes it
		{"+copy %R~r* %W~w*", "copy r w", ""},
		{"+copy %R~r* %W~w*", "copy w r", "access the 'w' key"},
		{"+zunionstore %R~r* %W~w*", "zunionstore w 2 r1 r2", ""},
		{"+zunionstore %R~r* %W~w*", "zunionstore w 2 r1 w", "access the 'w' key"},
		{"+zunionstore %R~r* %W~w*", "zunionstore w 9 w r", ""}, // the command returns an error
		{"+@read +@keyspace ~a", "keys *", ""},                  // KEYS, SCAN and RANDOMKEY have no keys
		{"+@all -@dangerous", "keys *", "run the 'keys' command"},
		{"+@all -config|set", "config set a b", "run the 'config|set' command"},
		{"+@all -config|set", "config get a", ""},
		{"-@all +config|get", "config get a", ""},
		{"-@all +config|get", "config set a b", "run the 'config|set' command"},
		{"+config -config +config|get", "config set a b", "run the 'config|set' command"},
		{"+select|0", "select 0", ""},
		{"+select|0", "select 1", "run the 'select' command"},
		{"+select|0 -select", "select 0", "run the 'select' command"},
		{"+publish &a*", "publish abc x", ""},
		{"+publish &a*", "publish b x", "access the 'b' channel"},
		{"+publish allchannels", "publish b x", ""},
		{"+subscribe &a*", "subscribe a b", "access the 'b' channel"},
		{"+psubscribe &a*", "psubscribe a*", ""},
		{"+psubscribe &a*", "psubscribe ab*", "access the 'ab*' channel"},
		{"+ssubscribe &a*", "ssubscribe abc", ""},
		{"+get ~a (+set ~b)", "set b v", ""},
		{"+get ~a (+set ~b)", "get b", "access the 'b' key"},
		{"+get ~a (+set ~b)", "set a v", "access the 'a' key"},
		{"+get ~a (+set ~b) clearselectors", "set b v", "run the 'set' command"},
		{"+get ~a (+set ~b) reset", "get a", "run the 'get' command"},
	} {
		users, err := newUsers().Set("u", strings.Fields(tt.rules)...)
		require.NoError(t, err, tt.rules)
		args := split(tt.command)
		cmd := table.Find(args)
		got := users.Get("u").Check(cmd, args).Explain(cmd, args)
		assert.Equal(t, tt.want, strings.TrimPrefix(got, "This user has no permissions to "), "%q: %s", tt.rules, tt.command)
	}
}

func TestAUserIsDescribedByTheRulesAsWritten(t *testing.T) {
	for rules, want := range map[string]string{
		"":                                       "off resetchannels -@all",
		"on ~a %R~b &c":                          "on ~a %R~b resetchannels &c -@all",
		"ALLKEYS allchannels AllCommands nopass": "off nopass ~* &* +@all",
		"+@all -@dangerous +info":                "off resetchannels +@all -@dangerous +info",
		"+GET -get +set +GET":                    "off resetchannels -@all +set +get",
		"+config|get -config +@read -@read":      "off resetchannels -@all -config -@read",
		"+get +@all -keys -@all":                 "off resetchannels -@all",
		"%R~a %W~a":                              "off ~a resetchannels -@all",
		">p >p":                                  "off #148de9c5a7a44d19e56cd9ae1a554bf67847afb0c58f6e12fa29ac7ddfca9940 resetchannels -@all",
		">p <p":                                  "off resetchannels -@all",
		">p nopass":                              "off nopass resetchannels -@all",
		">p resetpass":                           "off resetchannels -@all",
		"(+get ~a) ( +set ~b )":                  "off resetchannels -@all (~a resetchannels -@all +get) (~b resetchannels -@all +set)",
		"+xadd -module|load +debug|object +eval": "off resetchannels -@all +xadd -module|load +debug|object +eval",
	} {
		users, err := newUsers().Set("u", strings.Fields(rules)...)
		require.NoError(t, err, rules)
		assert.Equal(t, want, users.Get("u").Rules(), rules)
	}
}

func TestAWrongRuleChangesNothing(t *testing.T) {
	users := newUsers()
	for rules, want := range map[string]string{
		"on +x":         "Error in ACL SETUSER modifier '+x': Unknown command or category name in ACL",
		"on -@x":        "Error in ACL SETUSER modifier '-@x': Unknown command or category name in ACL",
		"+config|x":     "Error in ACL SETUSER modifier '+config|x': Unknown command or category name in ACL",
		"-select|0":     "Error in ACL SETUSER modifier '-select|0': Unknown command or category name in ACL",
		"+config|get|x": "Error in ACL SETUSER modifier '+config|get|x': Allowing first-arg of a subcommand is not supported",
		"+get|":         "Error in ACL SETUSER modifier '+get|': Syntax error",
		"x":             "Error in ACL SETUSER modifier 'x': Syntax error",
		"%X~a":          "Error in ACL SETUSER modifier '%X~a': Syntax error",
		"%~a":           "Error in ACL SETUSER modifier '%~a': Syntax error",
		"#ab":           "Error in ACL SETUSER modifier '#ab': The password hash must be exactly 64 characters and contain only lowercase hexadecimal characters",
		"<a":            "Error in ACL SETUSER modifier '<a': The password you are trying to remove from the user does not exist",
		"~* ~a":         "Error in ACL SETUSER modifier '~a': Adding a pattern after the * pattern (or the 'allkeys' flag) is not valid and does not have any effect. Try 'resetkeys' to start with an empty list of patterns",
		"&* &a":         "Error in ACL SETUSER modifier '&a': Adding a pattern after the * pattern (or the 'allchannels' flag) is not valid and does not have any effect. Try 'resetchannels' to start with an empty list of channels",
		"(on)":          "Error in ACL SETUSER modifier '(on)': Syntax error",
		"+get (+set":    "Unmatched parenthesis in acl selector starting at '(+set'.",
	} {
		next, err := users.Set("u", strings.Fields(rules)...)
		assert.EqualError(t, err, want, rules)
		assert.Nil(t, next)
	}
	_, err := users.Set("a b")
	assert.EqualError(t, err, "Usernames can't contain spaces or null characters")
	_, err = users.Set("u", "~"+strings.Repeat("x", acl.MaxRuleBytes))
	assert.ErrorContains(t, err, "more than 65536 bytes")
	_, err = users.Set("u", slices.Repeat([]string{"+get"}, acl.MaxRuleBytes/4+1)...)
	assert.ErrorContains(t, err, "more than 65536 bytes", "many rules take long, even if the result is short")
	assert.Len(t, users.All(), 1)
}

func TestPasswordsDecideWhoLogsIn(t *testing.T) {
	users := newUsers()
	login := func(name, password string) bool { return users.Authenticate(name, []byte(password)) != nil }
	set := func(rules ...string) {
		next, err := users.Set("u", rules...)
		require.NoError(t, err)
		users = next
	}
	assert.True(t, login("default", "any"))
	assert.False(t, login("u", ""))
	set(">one", ">two")
	assert.False(t, login("u", "one"), "the user is off")
	set("on")
	assert.True(t, login("u", "one") && login("u", "two"))
	assert.False(t, login("u", "three"))
	set("<one")
	assert.False(t, login("u", "one"))
	set("nopass")
	assert.True(t, login("u", "three"))
	set("resetpass")
	assert.False(t, login("u", "two"))
}

func TestUsersAreDeleted(t *testing.T) {
	users := newUsers()
	for _, name := range []string{"b", "a", "z"} {
		users, _ = users.Set(name)
	}
	assert.Equal(t, "user a off resetchannels -@all\nuser b off resetchannels -@all\nuser default on nopass ~* &* +@all\nuser z off resetchannels -@all\n", users.File())
	next, n, err := users.Delete("a", "z", "x", "a")
	require.NoError(t, err)
	assert.Equal(t, 2, n)
	assert.Len(t, next.All(), 2)
	assert.Len(t, users.All(), 4)
	_, _, err = users.Delete("b", "default")
	assert.EqualError(t, err, "The 'default' user cannot be removed")
}

// randomRules returns rules that are all valid in this order.
func randomRules(r *rand.Rand) (rules []string) {
	all, categories := table.All(), cache.CategoryNames()
	pattern := func() string {
		return []string{"~", "%R~", "%W~", "%RW~", "&"}[r.IntN(5)] + []string{"a*", "b", "?c"}[r.IntN(3)]
	}
	one := func() string {
		sign := []string{"+", "-"}[r.IntN(2)]
		switch r.IntN(12) {
		case 0:
			return sign + "@all"
		case 1, 2, 3:
			return sign + "@" + categories[r.IntN(len(categories))]
		case 4:
			return "+select|" + fmt.Sprint(r.IntN(3))
		case 5, 6:
			return pattern()
		default:
			return sign + all[r.IntN(len(all))].Name
		}
	}
	for range r.IntN(12) {
		rules = append(rules, one())
	}
	for range r.IntN(4) {
		rules = append(rules, pattern())
	}
	for range r.IntN(3) {
		rules = append(rules, "("+one()+" "+one()+")")
	}
	return rules
}

// TestTheDescriptionGivesTheSameRights applies random rules, and the description of the result to a new user.
func TestTheDescriptionGivesTheSameRights(t *testing.T) {
	simtest.Slow(t)
	for seed := range uint64(300) {
		rules := randomRules(rand.New(rand.NewPCG(seed, 0)))
		users, err := newUsers().Set("u", rules...)
		require.NoError(t, err, rules)
		first := users.Get("u")
		users, err = users.Set("v", strings.Fields(first.Rules())...)
		require.NoError(t, err, first.Rules())
		second := users.Get("v")
		require.Equal(t, first.Rules(), second.Rules())
		for _, cmd := range table.All() {
			args := [][]byte{[]byte(cmd.Name), []byte("1"), []byte("1"), []byte("ac")}
			require.Equal(t, first.Check(cmd, args), second.Check(cmd, args), "%v: %s: %s", rules, first.Rules(), cmd.Name)
		}
	}
}

// The lower case of these patterns has another length.
func TestAPatternForReadingKeepsItsBytes(t *testing.T) {
	for _, rule := range []string{"%R~\u212a*", "%W~\u023a", "%R~\xff\xff\xff"} {
		users, err := newUsers().Set("u", rule)
		require.NoError(t, err)
		require.Equal(t, rule, users.Get("u").Selectors()[0].Keys)
	}
}

// The server cannot refuse requirepass, so the longest rules leave room for it.
func TestTheDefaultUserAlwaysHasRoomForAPassword(t *testing.T) {
	for n := acl.MaxRuleBytes - 120; n < acl.MaxRuleBytes; n++ {
		users, err := newUsers().Set(acl.Default, "resetkeys", "~"+strings.Repeat("a", n))
		if err != nil {
			continue
		}
		users, err = acl.RequirePassword(users, "p")
		require.NoError(t, err, n)
		_, err = acl.RequirePassword(users, "")
		require.NoError(t, err, n)
	}
}
