//go:build interop

package interop

import (
	"regexp"
	"strings"
)

// The only module of the oracle, as HELLO lists it in RESP2 and RESP3.
var builtInModule = regexp.MustCompile(`\*1\r\n(\*8|%4)\r\n\$4\r\nname\r\n\$9\r\nvectorset\r\n(?s:.*?)args\r\n\*0\r\n`)

// withoutModules removes the modules from replies of Redis.
func withoutModules(replies string) string { return builtInModule.ReplaceAllString(replies, "*0\r\n") }

var refusedUser = regexp.MustCompile(`NOPERM User \S+ has`)

// olderRefusals gives the refusals in replies of Redis the words of Redis 7.0. Duva keeps them, because programs may look for them.
func olderRefusals(replies string) string {
	return strings.NewReplacer(
		"NOPERM No permissions to access a key", "NOPERM this user has no permissions to access one of the keys used as arguments",
		"NOPERM No permissions to access a channel", "NOPERM this user has no permissions to access one of the channels used as arguments",
	).Replace(refusedUser.ReplaceAllString(replies, "NOPERM this user has"))
}
