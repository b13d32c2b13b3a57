package duvatest

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"runtime"
	"runtime/debug"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/resp/proctest"
)

// connect returns a function that sends the words of a command, and returns the words of its reply in RESP.
func connect(t *testing.T, s *Server) func(command string) string {
	c := proctest.Connect(t, "tcp", s.Addr())
	return func(command string) string {
		t.Helper()
		require.NoError(t, c.Send(strings.Fields(command)))
		reply, err := proctest.ReadReply(c.In)
		require.NoError(t, err, command)
		return strings.Join(strings.Fields(string(reply)), " ")
	}
}

func TestEachServerHasItsOwnKeysAndClock(t *testing.T) {
	ahead := Run(t)
	one, other := connect(t, ahead), connect(t, Run(t))
	assert.Equal(t, "+OK", one("SET k 1 NX EX 7200"))
	assert.Equal(t, "+OK", other("SET k 2 NX EX 7200"))
	ahead.FastForward(time.Hour)
	assert.Equal(t, "$1 1", one("GET k"))
	ahead.FastForward(time.Hour)
	assert.Equal(t, "$-1", one("GET k"))
	assert.Equal(t, "$1 2", other("GET k"))
	assert.Panics(t, func() { ahead.FastForward(-1) })
}

func TestTheNextCommandSeesTheNewTime(t *testing.T) {
	s := Run(t)
	do := connect(t, s)
	for range 3 { // other clients keep the server in its turns, whose commands share a look at the clock
		c := proctest.Connect(t, "tcp", s.Addr())
		go func() {
			for err := error(nil); err == nil; {
				_, err = c.Do("GET", "other")
			}
		}()
	}
	for range simtest.Rounds(200) {
		for _, tt := range []struct{ write, read, want string }{
			{"SET k v EX 3600", "GET k", "$-1"},
			{"SET k v EX 3600", "SET k v NX", "+OK"},
			{"SET k v EX 3600", "KEYS *", "*0"},
			{"SET k v EX 3600", "EVAL return(redis.call('EXISTS','k')) 1 k", ":0"},
			{"HSETEX h EX 3600 FIELDS 1 f v", "HGET h f", "$-1"},
		} {
			require.Contains(t, []string{"+OK", ":1"}, do(tt.write))
			s.FastForward(time.Hour)
			require.Equal(t, tt.want, do(tt.read), tt.read)
		}
	}
}

func TestSettingsTakeEffect(t *testing.T) {
	web := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.WriteString(w, r.URL.Path)
	}))
	t.Cleanup(web.Close)
	do := connect(t, Run(t, "--requirepass", "secret", "--user", "ann", "on", ">word", "~*", "+get",
		"--origin", "page:*", web.URL+"/$1"))
	assert.Contains(t, do("GET k"), "-NOAUTH")
	assert.Equal(t, "+OK", do("AUTH ann word"))
	assert.Contains(t, do("SET k v"), "-NOPERM")
	assert.Equal(t, "$2 /a", do("GET page:a"))
}

// failure is a test that keeps the reason for its end.
type failure struct {
	testing.TB
	reason string
}

func (f *failure) Fatalf(format string, args ...any) {
	f.reason = fmt.Sprintf(format, args...)
	runtime.Goexit()
}

func TestWrongSettingsFailTheTest(t *testing.T) {
	for settings, want := range map[string]string{
		"--maxmemory much":    "maxmemory",
		"maxmemory 1mb":       "two hyphens",
		"--replicated":        "a cluster",
		"--appendonly yes":    "stored keys",
		"--save 1 1":          "stored keys",
		"--backup-to backups": "backups",
		"--http-port 9121":    "the HTTP port",
	} {
		f := &failure{TB: t}
		var test sync.WaitGroup
		test.Go(func() { Run(f, strings.Fields(settings)...) })
		test.Wait()
		assert.Contains(t, f.reason, want, settings)
	}
}

func TestAFailedSaveDoesNotStopWrites(t *testing.T) {
	do := connect(t, Run(t))
	for _, command := range []string{"SAVE", "CONFIG SET appendonly yes"} {
		assert.Contains(t, do(command), "-ERR", command)
		assert.Equal(t, "+OK", do("SET k v"))
	}
}

func TestShutdownEndsOnlyItsServer(t *testing.T) {
	s, other := Run(t), connect(t, Run(t))
	idle := proctest.Connect(t, "tcp", s.Addr())
	_, err := proctest.Ask(s.Addr(), "SHUTDOWN")
	require.Error(t, err)
	_, err = idle.Receive()
	require.Error(t, err)
	assert.NotErrorIs(t, err, os.ErrDeadlineExceeded)
	assert.Equal(t, "+PONG", other("PING"))
}

func TestTheCleanupsOfATestStillReachTheServer(t *testing.T) {
	do := connect(t, Run(t))
	t.Cleanup(func() { assert.Equal(t, "+OK", do("FLUSHALL")) })
}

func TestAServerLeavesNoGoroutineAndNoDescriptor(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(-1)) // the collector would close a forgotten file
	descriptors := func() int {
		files, _ := os.ReadDir("/proc/self/fd") // other systems check only the goroutines
		return len(files)
	}
	t.Run("the runtime opens its poller", func(t *testing.T) { Run(t) })
	goroutines, files := runtime.NumGoroutine(), descriptors()
	var clients []*proctest.Client
	t.Run("clients outlast the server", func(inner *testing.T) {
		s := Run(inner)
		do := connect(inner, s)
		_, err := proctest.Ask(s.Addr(), "EVAL", "for i = 1, 20000 do redis.call('SET', i, i) end", "0")
		require.NoError(inner, err)
		for _, command := range []string{"BLPOP list 0", "SUBSCRIBE news", "MONITOR", "MULTI"} {
			c := proctest.Connect(t, "tcp", s.Addr())
			require.NoError(inner, c.Send(strings.Fields(command)))
			clients = append(clients, c)
		}
		require.Equal(inner, "*0", do("KEYS none*")) // a walk yields, which takes a descriptor
	})
	for _, c := range clients {
		_ = c.Close()
	}
	proctest.Await(t, func() error {
		if g, f := runtime.NumGoroutine(), descriptors(); g > goroutines || f > files {
			return fmt.Errorf("%d goroutines and %d descriptors remain", g-goroutines, f-files)
		}
		return nil
	})
}

func TestAServerWithAUnixSocketAlsoHasItsPort(t *testing.T) {
	t.Chdir(t.TempDir())
	s := Run(t, "--unixsocket", "s")
	for network, address := range map[string]string{"tcp": s.Addr(), "unix": "s"} {
		_, err := proctest.Connect(t, network, address).Do("PING")
		assert.NoError(t, err, network)
	}
}
