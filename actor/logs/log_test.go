package logs_test

import (
	"bytes"
	"errors"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/logs"
	"duva/actor/sim/simtest"
)

// plain returns a handler that omits the time.
func plain(w io.Writer) slog.Handler {
	return slog.NewTextHandler(w, &slog.HandlerOptions{ReplaceAttr: func(_ []string, a slog.Attr) slog.Attr {
		if a.Key == slog.TimeKey {
			return slog.Attr{}
		}
		return a
	}})
}

// reader is the other end of a pipe. The test decides when it reads, and whether that fails.
type reader struct {
	bytes.Buffer
	begins chan struct{} // receives a message when a Write begins
	reads  chan error    // the result of that Write
}

func (r *reader) Write(b []byte) (int, error) {
	r.begins <- struct{}{}
	if err := <-r.reads; err != nil {
		return 0, err
	}
	return r.Buffer.Write(b)
}

func TestSlowReaderDelaysNobody(t *testing.T) {
	r := &reader{begins: make(chan struct{}), reads: make(chan error)}
	log, err := logs.Open(logs.Options{Output: r, Format: plain})
	require.NoError(t, err)
	log.Info("first")
	<-r.begins // the reader does not read yet
	line := strings.Repeat("x", 1000)
	const sent = 3000 // 3 MB
	for range sent {
		log.Info(line)
	}
	log.Close(0) // must not wait either

	close(r.reads)
	go func() {
		for range r.begins {
		}
	}()
	log.Close(time.Minute)
	close(r.begins)
	text := r.String()
	kept := strings.Count(text, line)
	assert.True(t, strings.HasPrefix(text, "level=INFO msg=first\n"))
	assert.InDelta(t, 1<<20, kept*(len(line)+len("level=INFO msg=\n")), 1100, "1 MiB of lines may wait")
	_, end, _ := strings.Cut(text, line+"\nlevel=WARN")
	assert.Equal(t, ` msg="dropped log lines, because the log output failed or was too slow" lines=`+strconv.Itoa(sent-kept)+"\n", end)
}

func TestLinesThatCannotBeWrittenAreCounted(t *testing.T) {
	r := &reader{begins: make(chan struct{}), reads: make(chan error)}
	log, err := logs.Open(logs.Options{Output: r, Format: plain})
	require.NoError(t, err)
	for _, line := range []string{"one", "two"} {
		log.Info(line)
		for range 2 { // the line itself, and the line about its loss
			<-r.begins
			r.reads <- errors.New("no space left on device")
		}
	}
	log.Info("three")
	for range 2 {
		<-r.begins
		r.reads <- nil
	}
	go func() {
		for range r.begins {
			r.reads <- nil
		}
	}()
	log.Close(time.Minute)
	assert.Equal(t, "level=INFO msg=three\nlevel=WARN msg=\"dropped log lines, because the log output failed or was too slow\" lines=2\n", r.String())
}

func TestRenamedFileIsReplaced(t *testing.T) {
	dir := t.TempDir()
	name, old := filepath.Join(dir, "log"), filepath.Join(dir, "log.1")
	signals := make(chan os.Signal, 1)
	log, err := logs.Open(logs.Options{File: name, Format: plain, Reopen: signals})
	require.NoError(t, err)
	wait := func(file, line string) {
		t.Helper()
		assert.Eventually(t, func() bool {
			text, err := os.ReadFile(file)
			return err == nil && strings.HasSuffix(string(text), line+"\n")
		}, time.Minute, time.Millisecond)
	}
	log.Info("one")
	wait(name, "msg=one")

	require.NoError(t, os.Rename(name, old))
	log.Info("two")
	wait(name, "msg=two")

	require.NoError(t, os.Remove(name))
	signals <- os.Interrupt
	assert.Eventually(t, func() bool { _, err := os.Stat(name); return err == nil }, time.Minute, time.Millisecond, "the signal alone must create the file")

	// A directory now has the file's name. The log cannot use it, and reports this once.
	log.Info("three")
	wait(name, "msg=three")
	require.NoError(t, os.Rename(name, old))
	require.NoError(t, os.Mkdir(name, 0o700))
	log.Info("four")
	wait(old, "msg=four")
	log.Info("five")
	wait(old, "msg=five")
	require.NoError(t, os.Remove(name))
	log.Info("six")
	log.Close(time.Minute)
	text, err := os.ReadFile(old)
	require.NoError(t, err)
	assert.Equal(t, "level=INFO msg=three\nlevel=ERROR msg=\"cannot reopen the log file; still writing to the old one\" error=\"open "+name+": is a directory\"\nlevel=INFO msg=four\nlevel=INFO msg=five\n", string(text))
	text, err = os.ReadFile(name)
	require.NoError(t, err)
	assert.Equal(t, "level=INFO msg=six\n", string(text))
}

func TestLogThatCannotBeOpened(t *testing.T) {
	_, err := logs.Open(logs.Options{File: t.TempDir(), Format: plain})
	assert.ErrorContains(t, err, "is a directory")
}

func TestTheLastLinesStayInMemory(t *testing.T) {
	simtest.Slow(t)
	log, err := logs.Open(logs.Options{Output: io.Discard, Format: plain})
	require.NoError(t, err)
	defer log.Close(time.Minute)
	const lines = 100_000
	for i := range lines {
		log.Info("line", "i", i)
	}
	recent := strings.Split(strings.TrimSuffix(string(log.Recent()), "\n"), "\n")
	assert.Greater(t, len(recent), 8000)
	assert.Less(t, len(recent), 25_000)
	for i, line := range recent {
		require.Equal(t, "level=INFO msg=line i="+strconv.Itoa(lines-len(recent)+i), line)
	}
}
