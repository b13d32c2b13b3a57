//go:build interop

package resp

import (
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// These tests compare the parser with a redis-server:
//
//	go test ./resp -tags interop -run Redis

// startRedis starts a redis-server. It returns a function that sends bytes on a new connection, closes its sending
// side, and returns the whole response.
func startRedis(t *testing.T, args ...string) func(in string) string {
	dir := t.TempDir()
	path := filepath.Join(dir, "s")
	program := os.Getenv("REDIS8") // package redistest imports this one
	require.NotEmpty(t, program, "this test needs redis-server 8.8.0: set the variable REDIS8 to its path")
	cmd := exec.Command(program, append([]string{"--port", "0", "--unixsocket", path, "--save", "", "--dir", dir}, args...)...)
	out, err := cmd.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, cmd.Start())
	t.Cleanup(func() { cmd.Process.Kill(); cmd.Wait() })
	for buf, seen := make([]byte, 4096), ""; !strings.Contains(seen, "Ready to accept"); {
		n, err := out.Read(buf)
		require.NoError(t, err, seen)
		seen += string(buf[:n])
	}
	return func(in string) string {
		c, err := net.Dial("unix", path)
		require.NoError(t, err)
		defer c.Close()
		c.SetDeadline(time.Now().Add(time.Minute))
		io.WriteString(c, in)
		c.(*net.UnixConn).CloseWrite()
		b, _ := io.ReadAll(c)
		return string(b)
	}
}

// answer returns the expected response of Redis: the argument of each ECHO, the arguments of each EVAL, and the
// error.
func answer(in string, l Limits) string {
	p := new(Parser)
	p.SetLimits(l)
	cmds, err := feed(p, []byte(in), whole)
	var r Reply
	for _, c := range cmds {
		switch {
		case c[0] == "ECHO" && len(c) == 2:
			r.BulkString(c[1])
		case c[0] == "EVAL" && len(c) > 2:
			r.Array(len(c) - 3)
			for _, a := range c[3:] {
				r.BulkString(a)
			}
		case c[0] == "ECHO" || c[0] == "EVAL":
			r.Error("ERR wrong number of arguments for '" + strings.ToLower(c[0]) + "' command")
		default:
			e := fmt.Sprintf("ERR unknown command '%.128s'", c[0])
			if len(c) > 1 {
				e += ", with args beginning with: "
			}
			for _, a := range c[1:] {
				e += "'" + a + "' "
			}
			r.Error(e)
		}
	}
	if err != nil {
		r.Error("ERR " + err.Error())
	}
	return string(r.Buf)
}

func TestRedisGivesTheSameErrors(t *testing.T) { // seed:P2, seed:P3
	ask := startRedis(t)
	long := strings.Repeat("1", 65537)
	echo := "*2\r\n$4\r\nECHO\r\n$1\r\na\r\n"
	for _, in := range []string{
		"*\r\n", "*x\r\n", "*+1\r\n", "*01\r\n", "*-0\r\n", "* 1\r\n", "*2147483648\r\n", "*9223372036854775808\r\n",
		"*-9223372036854775808\r\n", "*-9223372036854775809\r\n", "*111111111111111111111\r\n", "*1\n$1\r\n", "*1 \r\n",
		"*1\r\nx\r\n", "*1\r\nx", "*1\r\n\r\n", "*1\r\n\n\r\n", "*1\r\n*1\r\n", "*2\r\n$1\r\na\r\n:1\r\n",
		"*1\r\n$\r\n", "*1\r\n$-1\r\n", "*1\r\n$a\r\n", "*1\r\n$03\r\n", "*1\r\n$00\r\n", "*1\r\n$536870913\r\n", "*1\r\n$9223372036854775807\r\n",
		"*1\r\n\x80\r\n", "*1\r\n$\xc5\r\n", "*1\r\n$12a\r\n",
		"*" + long[:60000] + "\r\n",
		"ECHO \"v\r\n", "ECHO 'v\r\n", "ECHO \"v\"w\r\n", "ECHO a\"v\"\r\n",
		"*0\r\n", "*-1\r\n", "*-7\r\n", "\r\n", "\n", "  \r\n", "*0\rX", "*0\r",
		"*2\r\n$4\r\nECHO\r\n$1\r\naXY", "*2\rX$4\rYECHO12$1\r3a45", "*1048577\r\n", "*2147483647\r\n",
		"*2\r\n$4\r\nECHO\r\n$0\r\n\r\n", "*2\r\n$4\r\nECHO\r\n$20000\r\n" + long[:20000] + "\r\n",
	} {
		assert.Equal(t, answer(echo+in+echo, Limits{}), ask(echo+in+echo), "%.60q", in)
	}
	// Redis accepts a longer line if its end arrives with the same read, so these lines have no end. It
	// sends no error for such a line with the length of an argument.
	for _, in := range []string{"*" + long, long} {
		assert.Equal(t, answer(echo+in, Limits{}), ask(echo+in), "%.60q", in)
	}
}

// Before AUTH, Redis allows 16,384 bytes for each argument, so that unauthenticated clients may occupy much memory.
// Duva allows 1 KiB for the whole command.
func TestRedisHasTheSameErrorsBeforeAuth(t *testing.T) { // seed:P2
	ask := startRedis(t, "--requirepass", "secret")
	for _, in := range []string{"*11\r\n", "*1\r\n$16385\r\n", "*2147483648\r\n", "*1\r\n$536870913\r\n"} {
		assert.Equal(t, answer(in, Limits{Unauthenticated: true}), ask(in), "%q", in)
	}
	for _, in := range []string{"*10\r\n", "*1\r\n$1020\r\n"} {
		assert.Empty(t, ask(in), "%q", in)
	}
}

func TestRedisSplitsRandomLinesTheSame(t *testing.T) { // seed:P1
	ask := startRedis(t)
	for seed := range uint64(3000) {
		r := rand.New(rand.NewPCG(seed, 2))
		line := make([]byte, r.IntN(24))
		for i := range line {
			const alphabet = "ab \"\"''\\\\x4f1nrtb\t\v\f\r\xff"
			line[i] = alphabet[r.IntN(len(alphabet))]
		}
		in := fmt.Sprintf("EVAL \"return ARGV\" 0 %s\n", line)
		require.Equal(t, answer(in, Limits{}), ask(in), "%q", in)
	}
}

func TestRedisReadsRandomHeadersTheSame(t *testing.T) { // seed:P3
	ask := startRedis(t)
	for seed := range uint64(3000) {
		r := rand.New(rand.NewPCG(seed, 3))
		in := []byte("*5\r\n$4\r\nEVAL\r\n$11\r\nreturn ARGV\r\n$1\r\n0\r\n$1\r\na\r\n$3\r\nxyz\r\n*0\r\n")
		const change = "*$-+0123456789\r\n x"
		for range 1 + r.IntN(2) {
			at := r.IntN(len(in)) // change the number of arguments or the last two arguments
			if at > 2 && at < len("*5..$4..EVAL..$11..return ARGV..$1..0..") {
				at = 1
			}
			in[at] = change[r.IntN(len(change))]
		}
		want, got := answer(string(in), Limits{}), ask(string(in))
		require.Equal(t, want, got, "%q", in)
	}
}
