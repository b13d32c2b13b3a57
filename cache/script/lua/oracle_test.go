//go:build interop

package lua

import (
	"flag"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"duva/resp/redistest"
)

var rewrite = flag.Bool("rewrite", false, "write the results of redis-server into testdata/programs.lua")

// ask returns the string that a program returns in redis-server, or the error.
func ask(redis *redistest.Server, program string) string {
	reply := redis.Do("EVAL", program, "0")
	head, text, _ := strings.Cut(reply, "\r\n")
	if head[0] != '$' {
		head, _, _ = strings.Cut(head, " script: ")
		return head
	}
	return strings.TrimSuffix(text, "\r\n")
}

func TestResultsAreThoseOfRedis(t *testing.T) { // scripts:L1
	redis := redistest.Start(t)
	programs := readPrograms(t)
	for i, p := range programs {
		want := strings.ReplaceAll(ask(redis, wrap(p.text)), "\n", "\\n")
		if *rewrite {
			programs[i].result = want
		} else if want != p.result {
			t.Errorf("%s\nredis: %s\n file: %s", p.text, want, p.result)
		}
	}
	if *rewrite {
		var parts []string
		for _, p := range programs {
			parts = append(parts, p.text+separator+p.result)
		}
		require.NoError(t, os.WriteFile(programFile, []byte(strings.Join(parts, "\n\n")+"\n"), 0o644))
	}
}
