package outbound

import (
	"log/slog"
	"time"
)

// progressPeriod is the interval between a Progress's log messages.
const progressPeriod = 10 * time.Second

// Progress periodically logs how many bytes a long transfer has moved. A short transfer logs nothing. It is not safe
// for concurrent use.
type Progress struct {
	log     *slog.Logger
	message string
	bytes   int64
	logged  time.Time
}

// NewProgress returns a Progress for a transfer that starts now.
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
