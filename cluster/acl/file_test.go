package acl_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestAFileGivesTheUsersThatItWasWrittenFrom(t *testing.T) {
	users, err := newUsers().OpenChannels(true).Load("f", "\nuser b on >p (+get ~a)\r\n user a\n")
	require.NoError(t, err)
	assert.Equal(t, "user a off &* -@all", users.Get("a").String())
	assert.True(t, users.Get("default").Everything())
	again, err := newUsers().Load("f", users.File())
	require.NoError(t, err)
	assert.Equal(t, users.File(), again.File())
}

// The expected text is that of redis-server 7.0.15, except for line 15, which crashes it, and for the comment, which later releases accept.
func TestAFileWithWrongLinesIsRefused(t *testing.T) {
	file := `user alice on >pw
foo
user bob +bar >xx

user bob on
# comment
user
user alice on (+get
user carl off (+get) nonsense +@foo #12 ~* ~a +nope
user dan (+get nope) ok
  user emil on
USER fritz on
user gus +config|x
user hans <secret
user ida (+get`
	users, err := newUsers().Load("f", file)
	assert.Nil(t, users)
	assert.EqualError(t, err, strings.Join([]string{
		"f:2 should start with user keyword followed by the username.",
		"f:3: Error in applying operation '+bar': Unknown command or category name in ACL.",
		"WARNING: Duplicate user 'bob' found on line 5.",
		"f:7 should start with user keyword followed by the username.",
		"WARNING: Duplicate user 'alice' found on line 8.",
		"f:9: Syntax error in rule 3, 'nonsense'.",
		"f:9: Error in applying operation '+@foo': Unknown command or category name in ACL.",
		"f:9: Error in applying operation '+nope': Unknown command or category name in ACL.",
		"f:10: Syntax error in rule 1.",
		"f:12 should start with user keyword followed by the username.",
		"f:13: Error in applying operation '+config|x': Unknown command or category name in ACL.",
		"f:14: The password you are trying to remove from the user does not exist.",
		"f:15: Unmatched parenthesis in selector definition.",
		"WARNING: ACL errors detected, no change to the previously active ACL rules was performed",
	}, " "))
}

func TestOnlyBlanksOfASCIISeparateRules(t *testing.T) {
	users, err := newUsers().Set("a\u3000b", "~a\u00a0~*", "(~b\u2003c)")
	require.NoError(t, err)
	again, err := newUsers().Load("f", users.File())
	require.NoError(t, err)
	assert.Equal(t, users.File(), again.File())
}

func TestAFirstArgumentCannotHideAnotherRule(t *testing.T) {
	_, err := newUsers().Set("u", "+select|0 +@all")
	assert.ErrorContains(t, err, "Syntax error")
}

// In a file, and in the rules that the nodes of a cluster exchange, such a rule would end its selector. Redis accepts it, and then
// cannot load its own file.
func TestARuleInASelectorCannotEndWithAParenthesis(t *testing.T) {
	for _, rules := range [][]string{{"(~a) +get)"}, {"(+get", "&a))"}, {"(+select|a) +@read)"}} {
		_, err := newUsers().Set("u", rules...)
		assert.ErrorContains(t, err, "Syntax error", rules)
	}
}

func TestUnusualPatternsSurviveAFile(t *testing.T) {
	for _, rules := range [][]string{{"~a)", "(~b[)] ~(c)d +get)"}, {"%R~*", "%W~*", "~a"}} {
		users, err := newUsers().Set("u", rules...)
		require.NoError(t, err)
		again, err := newUsers().Load("f", users.File())
		require.NoError(t, err)
		assert.Equal(t, users.File(), again.File())
	}
}
