package daemon

import (
	"bufio"
	"io"
	"log/slog"
	"net"
	"os"
	"os/exec"
	"syscall"
	"testing"
	"time"
	"unsafe"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

// failWrites makes every further write of a process to a file fail.
func failWrites(t *testing.T, p *os.Process) {
	limit := [2]uint64{1, 1}
	_, _, errno := syscall.RawSyscall6(syscall.SYS_PRLIMIT64, uintptr(p.Pid), syscall.RLIMIT_FSIZE,
		uintptr(unsafe.Pointer(&limit)), 0, 0, 0)
	require.Zero(t, errno)
}

func TestTheProcessExitsWhileAWriteWaitsForAFailedDisk(t *testing.T) {
	simtest.Slow(t)
	p := exec.Command(os.Args[0], "--port", "0", "--dir", t.TempDir(), "--appendonly", "yes", "--appendfsync", "always")
	p.Env = append(os.Environ(), "DUVA_TEST_PROCESS=1")
	log, err := p.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, p.Start())
	hung := time.AfterFunc(30*time.Second, func() { _ = p.Process.Kill() })
	defer hung.Reset(0)
	server := &program{t: t, addr: listening(bufio.NewScanner(log))}
	require.Equal(t, "+OK\r\n", server.ask("SET a 1"))

	failWrites(t, p.Process)
	client, err := net.Dial("tcp", server.addr)
	require.NoError(t, err)
	defer client.Close()
	_, err = io.WriteString(client, "SET b 2\r\n")
	require.NoError(t, err)
	reply, _ := io.ReadAll(client)
	assert.NotContains(t, string(reply), "+OK")
	assert.Error(t, p.Wait())
	assert.Equal(t, exitFailed, p.ProcessState.ExitCode())
}

func TestAFatalErrorEndsAShutdownThatIsUnderWay(t *testing.T) {
	simtest.Slow(t)
	p := &process{log: slog.New(slog.DiscardHandler), failed: make(chan error, 1)}
	assert.Equal(t, 0, p.await(func() {}, 0))
	assert.Equal(t, exitFailed, p.await(func() { p.failed <- syscall.EIO }, 0))
	assert.Equal(t, exitFailed, p.await(func() {
		p.failed <- syscall.EIO
		<-t.Context().Done()
	}, 0))
}
