package cache

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

// shape formats arguments on one line: token=name:type, with ? for optional, * for multiple, and ** for multiple
// including the token.
func shape(args []Argument) string {
	var parts []string
	for _, a := range args {
		s := a.Name + ":" + a.Type
		if a.Type == "pure-token" {
			s = ""
		}
		if a.Token != "" {
			s = a.Token + "=" + s
		}
		if a.Args != nil {
			s += "(" + shape(a.Args) + ")"
		}
		for _, f := range []struct {
			set  bool
			mark string
		}{{a.Optional, "?"}, {a.Multiple, "*"}, {a.MultipleToken, "*"}} {
			if f.set {
				s += f.mark
			}
		}
		parts = append(parts, s)
	}
	return strings.Join(parts, " ")
}

func TestParseSyntax(t *testing.T) {
	for _, tt := range []struct{ syntax, want string }{
		{"", ""},
		{"key value", "key:key value:string"},
		{"key [key ...]", "key:key*"},
		{"key value [key value ...]", "key_value:block(key:key value:string)*"},
		{"[command-name ...]", "command-name:string?*"},
		{"[command-name [command-name ...]]", "command-name:string?*"},
		{"key [NX|XX] [GET]", "key:key nx_xx:oneof(NX= XX=)? GET=?"},
		{"[EX seconds|KEEPTTL]", "seconds_keepttl:oneof(EX=seconds:integer KEEPTTL=)?"},
		{"cursor [MATCH pattern] [COUNT count]", "cursor:integer MATCH=pattern:pattern? COUNT=count:integer?"},
		{"key increment:double", "key:key increment:double"},
		{"<ON|OFF> [REDIRECT client-id]", "on_off:oneof(ON= OFF=) REDIRECT=client-id:integer?"},
		{"[TYPE <NORMAL|PUBSUB>]", "TYPE=normal_pubsub:oneof(NORMAL= PUBSUB=)?"},
		{"[LIMIT offset count]", "LIMIT=offset_count:block(offset:integer count:integer)?"},
		{"[protover [AUTH username password] [SETNAME clientname]]", "protover_username_password_clientname:block(protover:integer " +
			"AUTH=username_password:block(username:string password:string)? SETNAME=clientname:string?)?"},
		{"[FILTERBY <MODULE module-name|PATTERN pattern>]", "FILTERBY=module-name_pattern:oneof(MODULE=module-name:string PATTERN=pattern:pattern)?"},
		{"[PREFIX prefix [PREFIX prefix ...]]", "PREFIX=prefix:string?**"},
		{"[GET encoding offset [GET encoding offset ...]]", "GET=encoding_offset:block(encoding:string offset:integer)?**"},
		{"[WEIGHTS weight:integer [weight:integer ...]]", "WEIGHTS=weight:integer?*"},
		{"numkeys key [key ...] <LEFT|RIGHT> [COUNT count]", "numkeys:integer key:key* left_right:oneof(LEFT= RIGHT=) COUNT=count:integer?"},
	} {
		got := shape(parseSyntax(tt.syntax))
		assert.Equal(t, tt.want, got, tt.syntax)
	}
	for _, bad := range []string{"[key", "key]", "<A|B", "a |", "[a ... b]", "A <B"} {
		assert.Panics(t, func() { parseSyntax(bad) }, bad)
	}
}

func TestUsageHasNoTypes(t *testing.T) {
	assert.Equal(t, "key increment [by] ip:port", (&Command{Syntax: "key increment:double [by:integer] ip:port:string"}).Usage())
	assert.Equal(t, "[shard|SLOT slot]", (&Command{Syntax: "[shard:integer|SLOT slot:integer]"}).Usage())
}
