package daemon

import (
	"bufio"
	"bytes"
	"io"
	stdlog "log"
	"net"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// program runs the program in a goroutine of the test, in a directory of its own.
type program struct {
	t      *testing.T
	addr   string
	said   bytes.Buffer // complete once the program has ended
	ended  chan struct{}
	status int
}

func startProgram(t *testing.T, args ...string) *program {
	p, lines := startUnread(t, args...)
	go p.read(lines)
	return p
}

// startUnread starts the program. After its first lines nobody reads its log until read is called, and the
// pipe has no buffer.
func startUnread(t *testing.T, args ...string) (p *program, lines *bufio.Scanner) {
	t.Chdir(".") // restores the directory after the test, because the program changes it
	p = &program{t: t, ended: make(chan struct{})}
	out, in := io.Pipe()
	flags := 0
	if len(args) > 0 && !strings.HasPrefix(args[0], "--") {
		flags = 1 // after the settings file
	}
	args = slices.Insert(slices.Clone(args), flags, "--port", "0", "--save", "")
	go func() {
		p.status = run(args, nil, in, in)
		_ = in.Close()
	}()
	lines = bufio.NewScanner(io.TeeReader(out, &p.said))
	p.addr = listening(lines)
	require.NotEmpty(t, p.addr, p.said.String())
	return p, lines
}

// read reads the log until the program ends.
func (p *program) read(lines *bufio.Scanner) {
	for lines.Scan() {
	}
	close(p.ended)
}

// listening reads the log until the server accepts clients, and returns its address.
func listening(lines *bufio.Scanner) (addr string) {
	for lines.Scan() && !strings.Contains(lines.Text(), "Ready to accept connections") {
		if _, a, ok := strings.Cut(lines.Text(), "msg=listening address="); ok {
			addr = a
		}
	}
	return addr
}

// ask sends lines on one connection, and returns everything that arrives until it ends.
func (p *program) ask(lines ...string) string {
	c, err := net.DialTimeout("tcp", p.addr, time.Minute)
	require.NoError(p.t, err)
	defer c.Close()
	require.NoError(p.t, c.SetDeadline(time.Now().Add(time.Minute)))
	_, err = io.WriteString(c, strings.Join(lines, "\r\n")+"\r\n")
	require.NoError(p.t, err)
	require.NoError(p.t, c.(*net.TCPConn).CloseWrite())
	b, err := io.ReadAll(c)
	require.NoError(p.t, err)
	return string(b)
}

func TestTheProgramServesUntilShutdown(t *testing.T) { // seed:S1, seed:S12, seed:S13
	p := startProgram(t, "--loglevel", "debug")
	stdlog.Print("a library reports\nsomething")
	_, port, err := net.SplitHostPort(p.addr)
	require.NoError(t, err)
	assert.Equal(t, "*2\r\n$4\r\nport\r\n$"+strconv.Itoa(len(port))+"\r\n"+port+"\r\n", p.ask("CONFIG GET port"), "want the port that the system chose")
	assert.Contains(t, p.ask("INFO server"), "\r\ntcp_port:"+port+"\r\n")
	assert.Equal(t, "+OK\r\n", p.ask("SHUTDOWN x", "SET k v", "SHUTDOWN NOSAVE")[len("-ERR syntax error\r\n"):])
	<-p.ended
	assert.Zero(t, p.status)
	assert.Contains(t, p.said.String(), `level=INFO msg="shutdown requested; stopping" command=SHUTDOWN`)
	assert.Contains(t, p.said.String(), `level=DEBUG msg="a library reports\nsomething"`)

	p = startProgram(t)
	assert.Equal(t, "$-1\r\n+OK\r\n", p.ask("GET k", "CONFIG SET loglevel error", "SHUTDOWN NOSAVE"))
	<-p.ended
	assert.Zero(t, p.status)
	assert.NotContains(t, p.said.String(), "shutdown requested", "loglevel must apply")
}

func TestConfigSetMovesTheServerToAnotherAddress(t *testing.T) { // seed:S1, seed:S2, seed:C7
	p := startProgram(t)
	busy, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer busy.Close()
	_, taken, _ := net.SplitHostPort(busy.Addr().String())
	assert.Equal(t, "-ERR CONFIG SET failed (possibly related to argument 'port') - Unable to listen on this port. Check server logs.\r\n",
		p.ask("CONFIG SET loglevel debug port "+taken))
	assert.Equal(t, "-ERR CONFIG SET failed (possibly related to argument 'bind') - Failed to bind to specified addresses.\r\n",
		p.ask("CONFIG SET bind 192.0.2.1"))
	assert.Contains(t, p.ask(`CONFIG SET bind "* 192.0.2.1"`), "Failed to bind", "the server has to close 127.0.0.1 before it can open *")
	assert.Equal(t, "+PONG\r\n", p.ask("PING"), "the server must return to its old address")
	assert.Contains(t, p.ask("CONFIG GET loglevel"), "info", "a refused change must have no effect")

	old := p.addr
	reply := p.ask("CONFIG SET port 0", "CONFIG GET port")
	require.Regexp(t, `^\+OK\r\n\*2\r\n\$4\r\nport\r\n\$\d+\r\n\d+\r\n$`, reply, "the old connection must stay")
	port := strings.Split(reply, "\r\n")[5]
	p.addr = net.JoinHostPort("127.0.0.1", port)
	assert.NotEqual(t, old, p.addr)
	_, err = net.Dial("tcp", old)
	assert.ErrorIs(t, err, syscall.ECONNREFUSED, "the old port must be closed")

	for _, bind := range []string{"*", "127.0.0.1"} { // these overlap
		assert.Equal(t, "+OK\r\n", p.ask("CONFIG SET bind "+bind))
		assert.Equal(t, "+PONG\r\n", p.ask("PING"), bind)
	}
	p.ask("SHUTDOWN NOSAVE")
	<-p.ended
}

func TestTheServerWorksWhileNobodyReadsItsLog(t *testing.T) {
	p, lines := startUnread(t, "--dir", t.TempDir())
	assert.Equal(t, "+OK\r\n+OK\r\n+OK\r\n$1\r\nv\r\n", p.ask("SET k v", "SAVE", "SAVE", "GET k"))
	go p.read(lines)
	p.ask("SHUTDOWN NOSAVE")
	<-p.ended
	assert.Equal(t, 2, strings.Count(p.said.String(), "RDB file saved"), "no line may be lost while the queue has room")
}

// TestMain runs the program itself if startProcess has started this process.
func TestMain(m *testing.M) {
	if os.Getenv("DUVA_TEST_PROCESS") != "" {
		_ = os.Unsetenv("DUVA_TEST_PROCESS")
		os.Exit(Main(os.Args, os.Environ(), os.Stdout, os.Stderr))
	}
	os.Exit(m.Run())
}

// startProcess starts the program as a separate process, which can lose its terminal and the reader of its
// log.
func startProcess(t *testing.T, args ...string) (p *exec.Cmd, log io.ReadCloser, ask func(...string) string) {
	p = exec.Command(os.Args[0], append([]string{"--port", "0", "--save", "3600 1"}, args...)...)
	p.Env = append(os.Environ(), "DUVA_TEST_PROCESS=1")
	log, err := p.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, p.Start())
	t.Cleanup(func() { _ = p.Process.Kill() })
	return p, log, (&program{t: t, addr: listening(bufio.NewScanner(log))}).ask
}
