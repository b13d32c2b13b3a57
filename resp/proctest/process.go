package proctest

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// Ready is the message that Duva, Redis and Valkey print once they are listening.
const Ready = "Ready to accept connections"

// shownBytes is the maximum amount of a process's output that a failed test prints.
const shownBytes = 6000

// crashMarks are strings in a process's output that fail the test even if every reply was correct. They include replica
// divergence, because the automatic repair would otherwise hide the bug.
var crashMarks = []string{"WARNING: DATA RACE", "\npanic: ", "\nfatal error: ", "actor panicked", "replicas differ"}

// Process is a running program. It is killed when its test ends.
type Process struct {
	t       testing.TB
	cmd     *exec.Cmd
	files   []string      // files that contain its output
	ended   chan struct{} // closed when status is valid
	status  error
	awaited bool // the test has waited for it to exit
}

// Start starts a program and records its standard output and standard error. logs lists any files that it logs to.
//
// When the test ends, the process is killed, and the test fails if the output reports a panic, a data race or diverged
// replicas. A failed test prints the end of the output of every process that it did not stop or wait for.
func Start(t testing.TB, cmd *exec.Cmd, logs ...string) *Process {
	t.Helper()
	out, err := os.Create(filepath.Join(t.TempDir(), "output")) // with a pipe, Wait would also wait for child processes
	require.NoError(t, err)
	defer out.Close()
	cmd.Stdout, cmd.Stderr = out, out
	require.NoError(t, cmd.Start())
	p := &Process{t: t, cmd: cmd, ended: make(chan struct{})}
	p.files = append(append(p.files, logs...), out.Name())
	go func() {
		p.status = cmd.Wait()
		close(p.ended)
	}()
	t.Cleanup(p.cleanUp)
	return p
}

// StartServer starts Duva, Redis or Valkey, and waits with AwaitSetUp until it is listening.
func StartServer(t testing.TB, cmd *exec.Cmd) *Process {
	t.Helper()
	p := Start(t, cmd)
	AwaitSetUp(t, p.Printed(Ready))
	return p
}

func (p *Process) cleanUp() {
	awaited := p.awaited
	p.Kill()
	out := "\n" + p.Output()
	for _, mark := range crashMarks {
		if at := strings.Index(out, mark); at >= 0 {
			p.t.Errorf("%v reports a fault:\n%.*s", p.cmd, shownBytes, out[at:])
			return
		}
	}
	if !awaited && (p.t.Failed() || p.t.Skipped()) {
		p.t.Logf("the last output of %v:\n%s", p.cmd, out[max(1, len(out)-shownBytes):])
	}
}

// Pid returns the process ID.
func (p *Process) Pid() int { return p.cmd.Process.Pid }

// Output returns the content of the logs, followed by all that the process has printed so far.
func (p *Process) Output() string {
	var all strings.Builder
	for _, file := range p.files {
		text, _ := os.ReadFile(file) // a log may not exist yet
		all.Write(text)
	}
	return all.String()
}

// Printed returns a condition for Await or AwaitSetUp that is met once the output contains text. The test fails
// immediately if the process exits without printing it.
func (p *Process) Printed(text string) func() error {
	return func() error {
		ended := p.Ended()
		if strings.Contains(p.Output(), text) {
			return nil
		}
		if ended {
			p.t.Fatalf("%v has ended (%v) before it printed %q", p.cmd, p.cmd.ProcessState, text)
		}
		return fmt.Errorf("%s does not print %q", p.cmd.Path, text)
	}
}

// Ended reports whether the process has ended.
func (p *Process) Ended() bool {
	select {
	case <-p.ended:
		return true
	default:
		return false
	}
}

// Signal sends a signal, unless the process has ended.
func (p *Process) Signal(signal os.Signal) { _ = p.cmd.Process.Signal(signal) }

// Wait waits until the process has ended, and returns the error of exec.Cmd.Wait. The test fails after Patience.
func (p *Process) Wait() error {
	p.t.Helper()
	select {
	case <-p.ended:
	case <-time.After(*Patience):
		require.True(p.t, p.Ended(), "%v does not end", p.cmd)
	}
	p.awaited = true
	return p.status
}

// Stop sends a signal and waits for the process to exit.
func (p *Process) Stop(signal os.Signal) error {
	p.t.Helper()
	p.Signal(signal)
	return p.Wait()
}

// Kill kills the process, simulating a crash, and waits for it to exit.
func (p *Process) Kill() {
	p.Signal(os.Kill)
	<-p.ended
	p.awaited = true
}
