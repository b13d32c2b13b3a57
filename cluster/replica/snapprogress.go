package replica

import (
	"context"
	"log/slog"
	"time"
)

// progressPeriod is the interval between progress messages for a snapshot. A snapshot that finishes sooner logs none.
const progressPeriod = 10 * time.Second

// snapProgress logs the progress of writing or verifying a snapshot.
type snapProgress struct {
	file   string
	logged time.Duration // when the last line was logged, or when the work started
}

// log writes a line, if one is due.
func (p *snapProgress) log(h *Host, message string, figures ...slog.Attr) {
	now := h.sys.Elapsed()
	if now-p.logged < progressPeriod {
		return
	}
	p.logged = now
	h.opt.Ports.Log.With("file", p.file).LogAttrs(context.Background(), slog.LevelInfo, message, figures...)
}
