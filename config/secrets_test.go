package config

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestARewrittenFileTellsWhetherItHasASecret(t *testing.T) {
	for line, want := range map[string]bool{
		"maxmemory 1gb":                        false,
		"# requirepass foobared":               false,
		`requirepass ""`:                       false,
		"user default on nopass ~* &* +@all":   false,
		`rename-command flushall ""`:           false,
		`RequirePass "p"`:                      true,
		"masterauth p":                         true,
		"user app on #5e88 ~*":                 true,
		"rename-command flushall b840fc02":     true,
		"origin row:* postgres://app:p@db/app": true,
		"s3-endpoint https://key:p@s3":         true,
		`# ??? requirepass "p`:                 true,
	} {
		assert.Equal(t, want, HasSecret([]byte("port 1\n\n"+line+"\n")), line)
	}
}

// messages returns the faults and the warnings of some settings, and all that the support bundle shows of them.
func messages(file string, env []string, flags ...string) string {
	c, err := Load(append([]string{"f", "--check"}, flags...), env, disk(map[string]string{"f": file}))
	return fmt.Sprint(err, c.Warnings, c.Public())
}

func TestNoMessageShowsTheSecretOfAWrongLine(t *testing.T) {
	const web, secret = "origin a:* http://a/$1", "k7f3a9"
	for _, lines := range []string{
		web + " header X-Api-Key: %", web + " header Authorization: Bearer % ttl 5s", web + " %", web + " header %",
		web + "\n  header X-Api-Key: %", web + "\n  header Authorization:\n  % x", web + "\n  %", web + "\n  ttl %",
		web + "\n  header \"X-Api-Key: %", web + "\n  primary postgres://app:%@db", web + "\nheader X-Api-Key: %",
		"origin http://a/?key=%", "origin http://a/?%", "origin a:* postgres://app:x %@db table a",
		"origin a:* postgres://db?password=x % table a", "origin a:* postgres://app:x?%@db table a",
		"origin a:* postgres://app:x/%@db table a", "origin a:* redis://%@db", "origin a:* redis://:%#@db",
		"origin a:* http://%@a/$1", "origin a:* http://a/$1?%", "origin a:* http://a/$1?key=$%",
		"origin a:* http://app:1?%@a/$1",
		"maxmemory 1gbrequirepass %", "port 7 user app on >%", "join redis://:%@a:1", "bind redis://:%@a",
		"s3-endpoint https://key:%@s3", "backup-to s3://key:%@bucket", "tls-key-file-pass a://%",
		"requirepass x\n% y", "requirepass % y", "masterauth% y", "tls-key-file-pass % y",
		"replicaof :%@10.0.0.1 6379", "join a:1,app:%@b:1", "join %@b:1@2", "requirepass-file %",
		"relative-to file\nrequirepass-file %",
	} {
		lines = strings.ReplaceAll(lines, "%", secret)
		name, value, _ := strings.Cut(lines, " ")
		assert.NotContains(t, messages(lines, nil), secret, "file: %s", lines)
		if lookup(name) != nil {
			variable := "DUVA_" + strings.ToUpper(name) + "=" + value
			assert.NotContains(t, messages("", []string{variable}), secret, variable)
			assert.NotContains(t, messages("", nil, "--"+lines), secret, "flag: %s", lines)
		}
	}
	assert.NotContains(t, messages("", []string{"DUVA_REQUIREPASS_FILE=" + secret}), secret)
	assert.NotContains(t, messages("", nil, "--hz=5", "redis://:"+secret+"@a"), secret)
	assert.NotContains(t, messages("", []string{"DUVA_URL=redis://a?password=" + secret}), secret)
}

func TestRewriteLeavesASecretInItsOwnFile(t *testing.T) {
	for _, s := range Settings {
		if s.Kind != Secret {
			continue
		}
		env := []string{"DUVA_" + strings.ToUpper(s.Name) + "_FILE=private"}
		for _, file := range []string{"", s.Name + " k7f3a9"} { // older releases have made such copies
			c, err := Load([]string{"f"}, env, disk(map[string]string{"f": file, "private": "k7f3a9"}))
			require.NoError(t, err)
			assert.NotContains(t, string(c.Rewrite([]byte(file))), "k7f3a9", s.Name)
		}
	}
}

func TestACopyOfThePasswordFileIsAWarning(t *testing.T) {
	warnings := func(file string, env ...string) string {
		c, err := Load([]string{"f"}, env, disk(map[string]string{"f": file, "private": "k7f3a9"}))
		require.NoError(t, err)
		return strings.Join(c.Warnings, "\n")
	}
	const copied, inFile = signature + "\nrequirepass k7f3a9", "DUVA_REQUIREPASS_FILE=private"
	assert.Contains(t, warnings(copied, inFile), "copied the password from its file to f:2,")
	assert.NotContains(t, warnings(copied, inFile), "k7f3a9")
	assert.Empty(t, warnings(copied)+warnings(signature, inFile)+warnings("requirepass-file private\n"+signature))
}
