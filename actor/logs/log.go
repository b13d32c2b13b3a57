// Package logs writes the program's log on a goroutine of its own. A slow disk or a full pipe therefore delays neither
// the actor that logs a line nor those that wait for it.
//
//	logger, err := logs.Open(logs.Options{File: "duva.log", Format: text})
//	...
//	defer logger.Close(time.Second)
//	logger.Info("started", "version", version)
//
// Up to 1 MiB of lines wait in memory. Further lines are dropped. As soon as there is room again, a line in the log
// reports the number of dropped lines.
//
// # Rotation
//
// Before each write the goroutine checks whether the log file still has its name. If the file was renamed or deleted,
// the goroutine creates a new one and closes the old one. So a rotation needs no signal. A signal (see Options.Reopen)
// makes the goroutine do this at once, even if there is nothing to write.
package logs

import (
	"bytes"
	"context"
	"io"
	"log/slog"
	"os"
	"sync"
	"time"
)

const (
	waitingMax = 1 << 20   // the greatest number of waiting bytes; lines beyond it are dropped and counted
	keptMax    = 64 << 10  // a buffer larger than this is not reused
	recentMax  = 256 << 10 // the last lines that stay in memory for Recent; there may be twice as many
)

// Options of a Logger.
type Options struct {
	File   string                       // lines are appended to this file; "": Output is used
	Output io.Writer                    // may block
	Format func(io.Writer) slog.Handler // creates the handler that formats the lines
	Reopen <-chan os.Signal             // a signal makes the goroutine check the file at once; nil: no signal does
}

// Logger is an slog.Logger whose lines are written by a goroutine of its own.
type Logger struct {
	*slog.Logger
	queue  queue
	out    output
	direct *slog.Logger  // writes to out; only for the goroutine's own lines
	ending chan struct{} // closed by Close
	ended  chan struct{} // closed when the goroutine has ended
	end    sync.Once
}

// Open opens the log and starts its goroutine, which runs until Close.
func Open(o Options) (*Logger, error) {
	l := &Logger{out: output{Writer: o.Output, name: o.File}, ending: make(chan struct{}), ended: make(chan struct{})}
	if o.File != "" {
		if err := l.out.open(); err != nil {
			return nil, err
		}
	}
	l.queue.wake = make(chan struct{}, 1)
	l.Logger, l.direct = slog.New(o.Format(&l.queue)), slog.New(o.Format(&l.out))
	go l.run(o.Reopen)
	return l, nil
}

// Close writes the waiting lines, but returns after grace at the latest. Later lines are lost.
func (l *Logger) Close(grace time.Duration) {
	l.end.Do(func() { close(l.ending) })
	select {
	case <-l.ended:
	case <-time.After(grace):
	}
}

func (l *Logger) run(reopen <-chan os.Signal) {
	defer close(l.ended)
	var free []byte
	lost := 0 // the number of lost lines that the log does not mention yet
	for last := false; !last; {
		select {
		case <-l.queue.wake:
		case <-reopen:
		case <-l.ending:
			last = true
		}
		if err := l.out.follow(); err != nil {
			l.direct.Error("cannot reopen the log file; still writing to the old one", "error", err)
		}
		lines, dropped := l.queue.take(free)
		lost = l.write(lines, lost+dropped)
		free = lines[:0]
		if cap(free) > keptMax {
			free = nil
		}
	}
}

// write writes the lines, and a line with the number of lost ones. It returns the number of lost lines that the log
// still does not mention.
func (l *Logger) write(lines []byte, lost int) int {
	if len(lines) > 0 {
		if n, err := l.out.Write(lines); err != nil {
			lost += bytes.Count(lines[n:], []byte("\n"))
		}
	}
	if lost == 0 {
		return 0
	}
	r := slog.NewRecord(time.Now(), slog.LevelWarn, "dropped log lines, because the log output failed or was too "+
		"slow", 0)
	r.Add("lines", lost)
	if l.direct.Handler().Handle(context.Background(), r) != nil { // unlike Warn, Handle ignores the level of the log
		return lost
	}
	return 0
}

// queue holds the lines that wait to be written. It is an io.Writer that never blocks.
type queue struct {
	wake chan struct{} // has room for one message, which makes the goroutine look at the queue

	mu      sync.Mutex
	waiting []byte
	dropped int    // the number of lines dropped since the last take
	recent  []byte // the last lines: up to twice recentMax
}

// Write implements io.Writer. An slog.Handler calls it once for each line.
func (q *queue) Write(line []byte) (int, error) {
	q.mu.Lock()
	if len(q.waiting)+len(line) <= waitingMax {
		q.waiting = append(q.waiting, line...)
	} else {
		q.dropped++
	}
	if q.recent = append(q.recent, line...); len(q.recent) > 2*recentMax {
		last := q.recent[len(q.recent)-recentMax:]
		q.recent = append(q.recent[:0], last[bytes.IndexByte(last, '\n')+1:]...)
	}
	q.mu.Unlock()
	select {
	case q.wake <- struct{}{}:
	default: // the goroutine has not received the last message yet
	}
	return len(line), nil
}

// Recent returns the last lines that were logged: up to 512 KB.
func (l *Logger) Recent() []byte {
	q := &l.queue
	q.mu.Lock()
	defer q.mu.Unlock()
	return bytes.Clone(q.recent)
}

// take returns the waiting lines and the number of dropped ones. The queue continues with the buffer free.
func (q *queue) take(free []byte) (waiting []byte, dropped int) {
	q.mu.Lock()
	defer q.mu.Unlock()
	waiting, dropped = q.waiting, q.dropped
	q.waiting, q.dropped = free, 0
	return waiting, dropped
}
