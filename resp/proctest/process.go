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

// Ready is in the output of Duva, Redis and Valkey when they listen.
const Ready = "Ready to accept connections"

// shownBytes is the longest part of a process's output that a failed test prints.
const shownBytes = 6000

// crashMarks begin the reports of faults that no test may overlook, even if all replies were right. Replicas that
// differ are among them, because their repair would hide the bug.
var crashMarks = []string{"WARNING: DATA RACE", "\npanic: ", "\nfatal error: ", "actor panicked", "replicas differ"}

// Process is a program that runs until its test ends, at the latest.
type Process struct {
	t       testing.TB
	cmd     *exec.Cmd
	files   []string      // have its output
	ended   chan struct{} // closed when status is valid
	status  error
	awaited bool // the test has asked for its end
}

// Start starts a program, and records its standard output and error. logs are the files that it logs to, if any.
// When the test ends, the process is killed, and the test fails if the output reports a panic, a data race or
// replicas that differ.
// A failed test prints the last output of each process that it has not stopped.
func Start(t testing.TB, cmd *exec.Cmd, logs ...string) *Process {
	t.Helper()
	out, err := os.Create(filepath.Join(t.TempDir(), "output")) // Wait would wait for children that inherit a pipe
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

// StartServer starts Duva, Redis or Valkey, and waits until it listens. This wait belongs to the set-up of the test.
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

// Pid returns the id of the process.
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

// Printed returns a condition for Await and AwaitSetUp: the output contains a text. The test fails at once if the
// process ends without it.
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

// Stop sends a signal and calls Wait.
func (p *Process) Stop(signal os.Signal) error {
	p.t.Helper()
	p.Signal(signal)
	return p.Wait()
}

// Kill ends the process as a crash would, and waits for that.
func (p *Process) Kill() {
	p.Signal(os.Kill)
	<-p.ended
	p.awaited = true
}
