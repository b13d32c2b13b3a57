package config

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestTheUsersOfAllSourcesAddUp(t *testing.T) {
	file := "user default off\nuser app on \">a b\" (+get ~x)"
	c, err := Load([]string{"f", "--user", "ann", "on"}, []string{"DUVA_USER=bob on\n\ncarl off"}, disk(map[string]string{"f": file}))
	require.NoError(t, err)
	assert.Equal(t, []User{{"default", []string{"off"}}, {"app", []string{"on", ">a b", "(+get", "~x)"}}, {"bob", []string{"on"}}, {"carl", []string{"off"}}, {"ann", []string{"on"}}}, c.Users)
}

func TestFaultsOfUsersShowNoPassword(t *testing.T) {
	for _, tt := range []struct{ file, want string }{
		{"user ann on >secret\nuser ann off", `invalid user "ann" (f:2): this user is defined twice; merge its rules into one line`},
		{`user "an n" >secret`, `invalid user "an n" (f:1): a user name cannot be empty or contain spaces`},
		{"user ann >secret\naclfile a", `invalid aclfile "a" (f:2): aclfile cannot be combined with user lines; define all users in one place`},
	} {
		assert.Equal(t, tt.want, faults(t, []string{"f"}, nil, map[string]string{"f": tt.file}).Error())
	}
	_, err := Load(nil, []string{"DUVA_USER=ann \">secret"}, nil)
	assert.EqualError(t, err, `invalid user "ann" (DUVA_USER): `+unbalanced)
}

func TestConfigGetAndSetKnowNoUsers(t *testing.T) { // as redis-server 7.0
	c := load(t, "--user", "ann", ">secret")
	assert.Empty(t, c.Get(glob, "user", "use?"))
	_, err := c.Set("user", "bob")
	assert.EqualError(t, err, "Unknown option or number of arguments for CONFIG SET - 'user'")
}

func TestRewriteReplacesUsers(t *testing.T) {
	c := loadText(t, "hz 20\nuser ann on >secret\n# between\nuser bob off\n")
	c.Users = []User{{"carl", []string{"on", "#12", "~a b"}}}
	got := string(c.Rewrite([]byte("hz 20\nuser ann on >secret\n# between\nuser bob off\n")))
	assert.Contains(t, got, "hz 20\nuser carl on #12 \"~a b\"\n# between\n\n"+generated)
	assert.NotContains(t, got, "ann")
}
