//go:build interop

package interop

import (
	"flag"
	"regexp"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"duva/resp"
)

var groupEntries = flag.Int("groups.entries", 20_000, "entries of the stream in TestGroupsAreThoseOfRedis")

// TestGroupsAreThoseOfRedis lets five consumers share a stream, here and in redis-server. XINFO shows the same on both, also after a restart, and
// when redis-server loads the dump from here.
func TestGroupsAreThoseOfRedis(t *testing.T) { // types:T23
	dirs := []string{t.TempDir(), t.TempDir()}
	ours := startProcess(t, "--dir", dirs[0])
	servers := []*testClient{ours.dial(), dial(t, "unix", startRedis(t, "--dir", dirs[1]))}
	both := func(args ...string) (v resp.Value) {
		got, want := servers[0].do(args...), servers[1].do(args...)
		require.True(t, want == got, "%.200q\n got %.600q\nwant %.600q", args, got, want)
		v, _, err := resp.Decode([]byte(got))
		require.NoError(t, err)
		return v
	}
	for _, p := range servers {
		p.pipeline(*groupEntries, func(i int) string {
			return request("XADD", "s", strconv.Itoa(1+i/7)+"-"+strconv.Itoa(1+i%7), "number", strconv.Itoa(i), "text", "some text")
		})
	}
	both("XGROUP", "CREATE", "s", "g", "0")
	names := []string{"ann", "bob", "cid", "dan", "eve"}
	for i := 0; ; i++ {
		v := both("XREADGROUP", "GROUP", "g", names[i%5], "COUNT", strconv.Itoa(*groupEntries/50+i%7), "STREAMS", "s", ">")
		if v.Null {
			break
		}
		acknowledged := []string{"XACK", "s", "g"}
		for j, e := range v.List[0].List[1].List {
			if j%3 != i%3 {
				acknowledged = append(acknowledged, string(e.List[0].Text))
			}
		}
		both(acknowledged...)
	}
	both("XDEL", "s", "3-1", "3-2", "100-3", "1000-1")
	both("XTRIM", "s", "MAXLEN", "~", strconv.Itoa(*groupEntries*3/4), "LIMIT", "0")
	both("XTRIM", "s", "MINID", strconv.Itoa(*groupEntries/21))
	for i, cursor := 0, "0-0"; i == 0 || cursor != "0-0"; i++ {
		cursor = string(both("XAUTOCLAIM", "s", "g", names[i%5], "0", cursor, "COUNT", strconv.Itoa(*groupEntries/30)).List[0].Text)
	}
	times := regexp.MustCompile(`:1\d{12}\r`)
	info := func(p *testClient) string {
		return times.ReplaceAllString(p.do("XINFO", "STREAM", "s", "FULL", "COUNT", "0")+p.do("XINFO", "GROUPS", "s")+p.do("XPENDING", "s", "g"), ":time\r")
	}
	want := info(servers[1])
	require.True(t, want == info(servers[0]), "XINFO differs")
	for _, p := range servers {
		require.Equal(t, "+OK\r\n", p.do("SAVE"))
	}
	ours.Kill()
	require.True(t, want == info(startProcess(t, "--dir", dirs[0]).dial()), "XINFO differs after a restart")
	require.True(t, want == info(dial(t, "unix", startRedis(t, "--dir", dirs[0]))), "XINFO of redis-server with the dump differs")
	require.True(t, want == info(dial(t, "unix", startRedis(t, "--dir", dirs[1]))), "XINFO of redis-server differs after a restart")
}
