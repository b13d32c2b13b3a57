//go:build interop

package interop

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/resp"
	"duva/resp/proctest"
)

// pipeline sends commands in groups of a thousand, and fails if a reply is an error.
func (p *testClient) pipeline(commands int, command func(i int) string) {
	for i := 0; i < commands; {
		var in strings.Builder
		n := 0
		for ; n < 1000 && i < commands; n, i = n+1, i+1 {
			in.WriteString(command(i))
		}
		p.send(in.String())
		for range n {
			require.NotContains(p.t, p.read()[:1], "-")
		}
	}
}

// figure returns a number from INFO memory.
func (p *testClient) figure(name string) float64 {
	v, _, err := resp.Decode([]byte(p.do("INFO", "memory")))
	require.NoError(p.t, err)
	_, after, ok := strings.Cut(string(v.Text), "\r\n"+name+":")
	require.True(p.t, ok, name)
	text, _, _ := strings.Cut(after, "\r\n")
	f, err := strconv.ParseFloat(text, 64)
	require.NoError(p.t, err)
	return f
}

func TestUsedMemoryIsWhatTheProcessTakes(t *testing.T) { // seed:C7
	const keys = 1_000_000
	p := startProcess(t)
	c, r := p.dial(), rand.New(rand.NewPCG(1, 2))
	key := func(i int) string { return fmt.Sprintf("key:%012d", i) }
	set := func(i int) string {
		v := strings.Repeat("v", 700)
		switch {
		case i%5000 == 0:
			return request("SET", key(i), strings.Repeat("v", 10_000+r.IntN(500_000)))
		case i%4 == 0:
			return request("SET", key(i), v[:64], "EX", "1000")
		case i%4 == 1:
			return request("SET", key(i), strconv.Itoa(r.Int()))
		case i%4 == 2:
			return request("SET", key(i), v[:10+r.IntN(690)])
		}
		return request("SET", key(i)+v[:r.IntN(100)], "small")
	}
	program := float64(p.resident()) // mostly the program itself, which used_memory does not count
	check := func(when string) {
		t.Helper()
		var used, rss float64
		within := func() bool {
			used, rss = c.figure("used_memory"), float64(p.resident())-program
			return max(used, rss) <= 1.2*min(used, rss)
		}
		for end := time.Now().Add(*proctest.Patience); !within() && time.Now().Before(end); { // once a second the node decides whether to return memory
			<-time.After(time.Second)
		}
		t.Logf("%s: used %.0f MB, resident %.0f MB: %.2f; in the allocator %.2f", when, used/1e6, rss/1e6, rss/used, c.figure("allocator_frag_ratio"))
		assert.True(t, within(), "%s: used %.0f, resident %.0f", when, used, rss)
	}
	c.pipeline(keys, set)
	check("filled")
	c.pipeline(keys/2, func(i int) string { return request("DEL", key(i/4*8+i%4)) })
	check("half of them deleted")
	c.pipeline(keys, func(i int) string { return set(i + keys/2) })
	check("filled again")
	c.pipeline(keys, func(i int) string { return request("APPEND", key(i), "xxxxxxxxxxxxxxxxxxxx") })
	check("each made longer")
}
