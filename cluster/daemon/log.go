package daemon

import (
	"io"
	"log/slog"
	"os"
	"os/signal"
	"syscall"

	"duva/actor/logs"
	"duva/config"
)

// openLog opens the log. From then on the process survives the end of its terminal (SIGHUP) and of the
// program that reads its log (SIGPIPE).
func openLog(cfg *config.Config, level *slog.LevelVar, stdout io.Writer) (*logs.Logger, error) {
	level.Set(cfg.LogLevel)
	hangups := make(chan os.Signal, 1)
	signal.Notify(hangups, syscall.SIGHUP)
	signal.Ignore(syscall.SIGPIPE)
	return logs.Open(logs.Options{File: cfg.LogFile, Output: stdout, Reopen: hangups, Format: func(w io.Writer) slog.Handler {
		options := &slog.HandlerOptions{Level: level}
		if cfg.HideUserData {
			options.ReplaceAttr = logs.HideUserData
		}
		if cfg.LogFormat == config.LogJSON {
			return slog.NewJSONHandler(w, options)
		}
		return slog.NewTextHandler(w, options)
	}})
}
