package daemon

import (
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"os/signal"
	"sync"
	"syscall"

	"duva/actor/logs"
	"duva/config"
)

// openLog opens the server log. From then on, the process survives the loss of its terminal (SIGHUP) and of the program
// that reads its log (SIGPIPE).
func openLog(cfg *config.Config, level *slog.LevelVar, stdout io.Writer) (*logs.Logger, error) {
	level.Set(cfg.LogLevel)
	hangups := make(chan os.Signal, 1)
	signal.Notify(hangups, syscall.SIGHUP)
	signal.Ignore(syscall.SIGPIPE)
	return logs.Open(logs.Options{
		File: cfg.LogFile, Output: stdout, Reopen: hangups,
		Format: func(w io.Writer) slog.Handler {
			options := &slog.HandlerOptions{Level: level}
			if cfg.HideUserData {
				options.ReplaceAttr = logs.HideUserData
			}
			if cfg.LogFormat == config.LogJSON {
				return slog.NewJSONHandler(w, options)
			}
			return slog.NewTextHandler(w, options)
		},
	})
}

// failureReporter returns a function that prints the first fatal error to standard error. It prints nothing if the
// server log goes to the same place, so that the error does not appear twice.
func failureReporter(cfg *config.Config, stdout, stderr io.Writer) func(error) {
	log := fileBehind(stdout)
	if cfg.LogFile != "" {
		log, _ = os.Stat(cfg.LogFile)
	}
	if cfg.LogFile == "" && stdout == stderr || os.SameFile(log, fileBehind(stderr)) {
		return func(error) {}
	}
	var once sync.Once
	return func(err error) {
		reason := slog.Any("error", err)
		if cfg.HideUserData {
			reason = logs.HideUserData(nil, reason)
		}
		once.Do(func() { fmt.Fprintf(stderr, "duva: %v\n", reason.Value) })
	}
}

// fileBehind describes the file, pipe or terminal that out writes to, or returns nil if there is none.
func fileBehind(out io.Writer) (info fs.FileInfo) {
	if file, ok := out.(*os.File); ok {
		info, _ = file.Stat()
	}
	return info
}
