package outbound

import (
	"log/slog"
	"time"
)

// progressPeriod is the time between two lines of a Progress.
const progressPeriod = 10 * time.Second

// Progress logs how many bytes a long transfer has moved. A short one logs nothing. One goroutine owns it.
type Progress struct {
	log     *slog.Logger
	message string
	bytes   int64
	logged  time.Time
}

// NewProgress returns the Progress of a transfer that begins now.
func NewProgress(log *slog.Logger, message string) *Progress {
	return &Progress{log: log, message: message, logged: time.Now()}
}

// Write implements io.Writer. It only counts the bytes.
func (p *Progress) Write(b []byte) (int, error) {
	p.bytes += int64(len(b))
	if time.Since(p.logged) >= progressPeriod {
		p.logged = time.Now()
		p.log.Info(p.message, "bytes", p.bytes)
	}
	return len(b), nil
}
