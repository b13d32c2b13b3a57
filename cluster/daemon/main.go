package daemon

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"slices"

	"duva/cluster/daemon/machine"
	"duva/cluster/netio"
	"duva/cluster/node"
	"duva/config"
)

// Exit statuses. A panic exits with 2, as in any Go program.
const (
	exitFailed  = 1 // the server could not start or continue, or a tool such as --do or --healthcheck failed
	exitUsage   = 2 // the configuration is invalid, --check found a problem, or --init refused to run
	exitForced  = 3 // a repeated SIGINT interrupted the shutdown
	exitPartial = 4 // --recover wrote its file, but slots are missing or files are corrupt
)

// The container images link these names to the program.
var (
	serverNames = []string{"redis-server", "valkey-server"}
	clientNames = []string{"redis-cli", "valkey-cli"}
)

// Main runs the program with the given command line and environment, and returns its exit status. It changes the
// working directory and handles the process's signals.
//
// The program name selects the server or the client. A container appends its command to the entry point, so the name
// may also be the first argument, unless that is a configuration file.
func Main(line, env []string, stdout, stderr io.Writer) int {
	if len(line) > 1 && slices.Contains(slices.Concat(serverNames, clientNames), filepath.Base(line[1])) {
		if !isSettingsFile(line[1]) {
			line = line[1:]
		}
	}
	name := filepath.Base(line[0])
	if !slices.Contains(clientNames, name) {
		return run(line[1:], env, stdout, stderr)
	}
	if err := netio.CLI(line[1:], env, stdout, stderr); err != nil {
		fmt.Fprintf(stderr, "%s: %v\n", name, err)
		return exitFailed
	}
	return 0
}

// isSettingsFile reports whether an argument refers to a file other than this program. A missing file counts too if the
// argument includes a directory, because the server must not start without the password that the file may contain.
func isSettingsFile(arg string) bool {
	file, err := os.Stat(arg)
	if err != nil {
		return filepath.Base(arg) != arg
	}
	program, _ := os.Stat(os.Args[0])
	return !file.IsDir() && !os.SameFile(file, program)
}

// run loads the configuration, and then runs either the server or a tool such as --check. It returns the exit status.
func run(args, env []string, stdout, stderr io.Writer) int {
	files := config.Files{Read: os.ReadFile, Glob: filepath.Glob}
	args = withContainerSettings(args, env, files)
	cfg, err := config.LoadFrom(args, env, files)
	var completion config.WantCompletion
	var summary interface{ Usage() string }
	switch {
	case errors.As(err, &summary):
		fmt.Fprint(stdout, summary.Usage())
		return 0
	case errors.Is(err, config.ErrHelp):
		fmt.Fprint(stdout, config.Usage())
		return 0
	case errors.Is(err, config.ErrVersion):
		fmt.Fprintf(stdout, "duva %s (speaks as Redis %s)\n", node.Version, node.RedisVersion)
		return 0
	case errors.As(err, &completion):
		fmt.Fprint(stdout, completion.Completion())
		return 0
	case cfg != nil && cfg.Check:
		return runCheck(cfg, err, stdout, stderr)
	case err != nil:
		fmt.Fprintf(stderr, "duva: invalid configuration:\n%v\n", err)
		return exitUsage
	case cfg.Assess != "":
		return assessSource(cfg, stdout, stderr)
	case cfg.Init != nil:
		return initialize(cfg, stdout, stderr)
	case cfg.Recovery != nil:
		return recoverKeys(cfg, stdout, stderr)
	}
	next := netio.NextSettings(cfg, args, env)
	if err := completeConfig(cfg); err != nil {
		fmt.Fprintf(stderr, "duva: %v\n", err)
		return exitUsage
	}
	if warning := cfg.DoWarning(); warning != "" {
		fmt.Fprintln(stderr, "warning:", warning)
	}
	if cfg.HealthCheck || cfg.Do != nil || cfg.ScaleTo != nil {
		ask := netio.HealthCheck
		if cfg.Do != nil {
			ask = func(cfg *config.Config) error { return netio.Do(cfg, stdout) }
		} else if cfg.ScaleTo != nil {
			ask = func(cfg *config.Config) error { return netio.Scale(cfg, stdout) }
		}
		if err := ask(cfg); err != nil {
			fmt.Fprintf(stderr, "duva: %v\n", err)
			return exitFailed
		}
		return 0
	}
	if err := enterVolume(cfg); err != nil {
		fmt.Fprintf(stderr, "duva: %v\n", err)
		return exitFailed
	}
	level := new(slog.LevelVar)
	log, err := openLog(cfg, level, stdout)
	if err != nil {
		fmt.Fprintf(stderr, "duva: logfile: cannot open the server log; check the path and its permissions: %v\n",
			machine.AdviseService(cfg, filepath.Dir(cfg.LogFile), err))
		return exitFailed
	}
	defer log.Close(logGrace)
	// Send the standard logger's output to the server log, at debug level. Package net/http writes there, for example
	// when a web service sends more data than it announced.
	slog.SetLogLoggerLevel(slog.LevelDebug)
	slog.SetDefault(log.Logger)
	for _, w := range cfg.Warnings {
		log.Warn(w)
	}
	if cfg.Daemonize && cfg.LogFile != "" { // otherwise the terminal would seem to hang
		fmt.Fprintln(stderr, "warning:", config.DaemonizeWarning)
	}
	return serve(cfg, next, log, level, failureReporter(cfg, stdout, stderr))
}
