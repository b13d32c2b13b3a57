package replica

import (
	"context"
	"log/slog"
	"time"
)

// progressPeriod is the time between two log lines about a snapshot. A faster snapshot logs nothing.
const progressPeriod = 10 * time.Second

// snapProgress logs how far the writing or the verification of a snapshot has come.
type snapProgress struct {
	file   string
	logged time.Duration // the time of the last line, or of the beginning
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
