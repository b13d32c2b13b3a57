package netio

import (
	"bytes"
	"io"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/resp"
)

const refusalOfWrites = "CONFIG SET min-replicas-to-write 1000"

// watchedSource is a server with the key k, behind a proxy that notes the commands of an import.
type watchedSource struct {
	*testNode

	mu       sync.Mutex
	commands []string
	hooks    map[string]func()
}

// importWatched returns when a node follows a new source.
func importWatched(t *testing.T, n *testNode) *watchedSource {
	s := &watchedSource{testNode: startNode(t, "tcp", "--dir", t.TempDir()), hooks: map[string]func(){}}
	s.accepts(t, "SET k 1")
	l := listenAnywhere(t)
	go acceptAll(l, func() bool { return false }, func(c net.Conn) { go s.relay(c) }, func(error) {})
	host, port, _ := net.SplitHostPort(l.Addr().String())
	n.accepts(t, "IMPORT FROM "+host+" "+port)
	n.until("the dump", func() bool { return strings.Contains(n.ask("IMPORT", "STATUS"), "state:following") })
	return s
}

func (s *watchedSource) relay(from net.Conn) {
	defer from.Close()
	to, err := net.Dial("tcp", s.addr.String())
	if err != nil {
		return
	}
	defer to.Close()
	go io.Copy(from, to)
	var in resp.Parser
	for n, err := from.Read(in.Buffer()); err == nil; n, err = from.Read(in.Buffer()) {
		in.Filled(n)
		for args, _ := in.Next(); args != nil; args, _ = in.Next() {
			if hook := s.note(string(bytes.Join(args, []byte(" ")))); hook != nil {
				hook()
			}
			_, _ = to.Write(resp.AppendCommand(nil, args...))
		}
	}
}

func (s *watchedSource) note(command string) (hook func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.commands = append(s.commands, command)
	hook = s.hooks[command]
	delete(s.hooks, command)
	return hook
}

// before calls a hook before the source gets a command for the next time.
func (s *watchedSource) before(command string, hook func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.hooks[command] = hook
}

// received returns those of some commands that the source has got, in their order.
func (s *watchedSource) received(commands ...string) []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(s.commands), func(c string) bool { return !slices.Contains(commands, c) })
}

// failWrite sends INCR k to the source, after it has taken all room from the importing node.
func (s *watchedSource) failWrite(t *testing.T, n *testNode) {
	n.accepts(t, "CONFIG SET maxmemory-policy noeviction maxmemory 1")
	s.accepts(t, "INCR k")
	n.until("the failure", func() bool { return strings.Contains(n.ask("IMPORT", "STATUS"), "at_the_end:1") })
}

// Redis refuses a new write with NOREPLICAS even during a pause, so it is not enough to undo the refusal in time.
func TestAFailedFinishNeverMakesTheSourceRefuseWrites(t *testing.T) {
	for _, fault := range []string{"cannot be copied", "are missing here", "cannot be saved"} {
		dir := t.TempDir()
		n := startSavingNode(t, dir)
		s := importWatched(t, n)
		switch fault {
		case "cannot be copied":
			s.failWrite(t, n)
		case "are missing here":
			n.accepts(t, "DEL k")
		case "cannot be saved":
			require.NoError(t, os.MkdirAll(filepath.Join(dir, "dump.rdb", "obstacle"), 0o755))
		}
		assert.Contains(t, n.ask("IMPORT", "FINISH", "60000"), fault)
		assert.Empty(t, s.received(refusalOfWrites), fault)
		s.accepts(t, "INCR k")
	}
}

func TestFinishCopiesFailedKeysBeforeThePause(t *testing.T) {
	n := startNode(t, "tcp", "--dir", t.TempDir())
	s := importWatched(t, n)
	s.failWrite(t, n)
	n.accepts(t, "CONFIG SET maxmemory 0;IMPORT FINISH 60000")
	order := []string{"DUMP k", "CLIENT PAUSE 60000 WRITE", refusalOfWrites}
	assert.Equal(t, order, s.received(order...))
	assert.Equal(t, bulk("2"), n.ask("GET", "k"))
}

func TestAWriteDuringFinishTakesEffectOnce(t *testing.T) {
	for _, moment := range []string{"SELECT 0", "CLIENT PAUSE 60000 WRITE", refusalOfWrites} {
		n := startNode(t, "tcp", "--dir", t.TempDir())
		s := importWatched(t, n)
		s.failWrite(t, n)
		writer := s.dial()
		s.before(moment, func() {
			writer.do("CLIENT", "UNPAUSE")
			writer.do("INCR", "k")
			writer.do("SET", "new", "1")
		})
		n.accepts(t, "CONFIG SET maxmemory 0")
		assert.Contains(t, n.ask("IMPORT", "FINISH", "60000"), bulk("keys")+":2\r\n", moment)
		assert.Equal(t, bulk("3"), n.ask("GET", "k"), moment)
	}
}

func TestAStopDuringFinishRestoresTheSettingsOfTheSource(t *testing.T) {
	n := startNode(t, "tcp", "--dir", t.TempDir())
	s, operator := importWatched(t, n), n.dial()
	s.accepts(t, "CONFIG SET min-replicas-max-lag 0")
	stopped := make(chan struct{})
	s.before("CLIENT UNPAUSE", func() {
		defer close(stopped)
		operator.do("IMPORT", "STOP")
	})
	require.Contains(t, n.ask("IMPORT", "FINISH", "60000"), "the source has refused writes")
	<-stopped // its reply may follow that of FINISH, and the end of the test closes its connection
	for _, name := range []string{"min-replicas-to-write", "min-replicas-max-lag"} {
		assert.Equal(t, request(name, "0"), s.ask("CONFIG", "GET", name))
	}
}
