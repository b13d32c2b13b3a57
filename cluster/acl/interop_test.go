//go:build interop

package acl_test

import (
	"flag"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cache"
	"duva/resp"
	"duva/resp/redistest"
)

var rounds = flag.Int("acl.users", 1000, "random users to compare")

// shared returns the commands that both servers have, without containers, about which ACL DRYRUN says nothing. It leaves out
// commands that Redis has put into further categories, which would change the rights of existing users here.
func shared(r *redistest.Server) (list []*cache.Command) {
	for _, cmd := range table.All() {
		if cmd.Name == "hotkeys|get" || cmd.Name == "hotkeys|reset" || cmd.Name == "wait" ||
			cmd.Group == "vectorset" { // Redis has these in no category
			continue
		}
		if info := r.Value("COMMAND", "INFO", cmd.Name); cmd.Sub == nil && len(info.List) == 1 && len(info.List[0].List) > 0 {
			list = append(list, cmd)
		}
	}
	return list
}

// TestRightsAgreeWithRedis gives random users to both servers, and asks them about random commands.
func TestRightsAgreeWithRedis(t *testing.T) {
	server := redistest.Start(t)
	known := shared(server)
	words := []string{"a", "ab", "b", "bc", "1", "2", "get", "0"}
	for seed := range uint64(*rounds) {
		r := rand.New(rand.NewPCG(seed, 1))
		rules := randomRules(r)
		server.Do("ACL", "DELUSER", "u")
		ok := server.Do(append([]string{"ACL", "SETUSER", "u"}, rules...)...) == "+OK\r\n"
		if !ok {
			continue // a rule is about a command that only this server has
		}
		users, err := newUsers().Set("u", rules...)
		require.NoError(t, err, rules)
		var asked, questions [][]string
		var got []string
		for range 40 {
			cmd := known[r.IntN(len(known))]
			args := strings.Split(cmd.Name, "|")
			least := max(cmd.Arity, -cmd.Arity)
			for len(args) < least || cmd.Arity < 0 && r.IntN(3) > 0 {
				args = append(args, words[r.IntN(len(words))])
			}
			argv := split(strings.Join(args, " "))
			if _, valid := cmd.CountKeys(argv); !valid && cmd.Name == "msetex" {
				continue // it fails on both servers, but Redis checks some of its keys first
			}
			asked = append(asked, args)
			got = append(got, users.Get("u").Check(cmd, argv).Explain(cmd, argv))
			questions = append(questions, append([]string{"ACL", "DRYRUN", "u"}, args...))
		}
		for i, reply := range server.Pipeline(questions) {
			v, _, err := resp.Decode([]byte(reply))
			require.NoError(t, err)
			assert.Equal(t, strings.Replace(strings.TrimPrefix(string(v.Text), "OK"), "User u ", "This user ", 1), got[i], "seed %d: %v: %v", seed, rules, asked[i])
		}
		if t.Failed() {
			return
		}
	}
}
