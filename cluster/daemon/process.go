package daemon

import (
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"os/signal"
	"path/filepath"
	"runtime"
	"syscall"
	"time"

	"duva/actor"
	"duva/actor/logs"
	"duva/cluster"
	"duva/cluster/daemon/machine"
	"duva/cluster/netio"
	"duva/cluster/node"
	"duva/cluster/origin"
	"duva/config"
	"duva/persist/vfs"
)

// process is the running server, with its ports and everything that can stop it.
type process struct {
	cfg    *config.Config
	log    *slog.Logger
	recent func() []byte // returns the last lines of the server log
	report func(error)   // see failureReporter

	node      *node.Node
	mode      mode
	server    *netio.Server
	operators *netio.HTTP
	origins   []origin.Origin
	sys       *actor.System

	nextSettings func() (*config.Config, error) // see node.Ports

	sharedDirErr error // set if another server uses the directory; any attempt to create a write-ahead log returns it

	interrupts interrupts
	now        func() time.Time
	signals    chan os.Signal // signals are dropped if the buffer is full; they would change nothing
	shutdown   chan struct{}  // signaled by the SHUTDOWN command
	read       chan error     // receives the result of loading the RDB file, once
	loaded     chan error     // receives the same result from awaitLoading
	failed     chan error     // receives the error if the server cannot continue
}

// serve runs the server until a signal, SHUTDOWN or a fatal error, and returns the exit status.
func serve(cfg *config.Config, next func() (*config.Config, error), lines *logs.Logger, level *slog.LevelVar,
	report func(error)) int {
	p := &process{
		cfg: cfg, log: lines.Logger, recent: lines.Recent, nextSettings: next, report: report,
		now: time.Now, signals: make(chan os.Signal, 8), read: make(chan error, 1),
		shutdown: make(chan struct{}, 1), loaded: make(chan error, 1), failed: make(chan error, 1),
	}
	signal.Notify(p.signals, syscall.SIGTERM, syscall.SIGINT)
	if cfg.Threads > 0 {
		runtime.GOMAXPROCS(cfg.Threads)
	}
	p.sys = actor.New(actor.Options{Logger: p.log, Exit: func(status int) {
		report(errors.New("internal error; the server log has the stack trace"))
		lines.Close(logGrace)
		os.Exit(status)
	}})
	disk := vfs.OS(cfg.Dir)
	release, err := p.lockDirectory(disk)
	defer release()
	joined := cluster.HasMembersLog(disk)
	if err == nil {
		err = p.open(disk, level)
	}
	if err != nil {
		p.log.Error("cannot start", "error", err)
		report(err)
		return exitFailed
	}
	if joined { // a node may wait for its peers indefinitely before it is ready
		restrictFiles(cfg, p.log)
	}
	go p.awaitLoading()
	go p.server.Serve()
	go p.operators.Serve()
	status := p.wait()
	if status == exitForced {
		return status
	}
	return p.stop(status)
}

// open opens the ports and starts the node. After an error, the client and HTTP ports are closed.
func (p *process) open(disk vfs.Disk, level *slog.LevelVar) error {
	if err := cluster.CheckLevel(p.cfg.Dir, disk); err != nil {
		return err
	}
	users, warnings, err := inspect(p.cfg, disk)
	if err != nil {
		return err
	}
	for _, w := range warnings {
		p.log.Warn(w)
	}
	if p.cfg.Image != "" && p.cfg.ProtectedMode && users.Default().NeedsNoPassword() {
		p.log.Warn("without a password, protected mode refuses all clients outside this container",
			"advice", config.ProtectedInContainer)
	}
	listeners, err := netio.Listen(p.cfg, p.log)
	if failed, ok := errors.AsType[*net.OpError](err); ok && failed.Net == "unix" {
		err = machine.AdviseService(p.cfg, filepath.Dir(p.cfg.UnixSocket), err)
	}
	if err != nil {
		return listenError("cannot listen", err)
	}
	p.cfg.Port = listeners.Port()
	// Take over the directory's files only after Listen has succeeded. If Redis is still running here, it holds the
	// port, so we fail before touching its files.
	if disk, err = enterDirectory(p.cfg, disk, p.log); err != nil {
		listeners.Close()
		return err
	}
	origins, err := netio.OpenOrigins(p.cfg.Origins)
	if err != nil {
		listeners.Close()
		return err
	}
	web, err := netio.ListenHTTP(p.cfg, p.log)
	if err != nil {
		listeners.Close()
		return listenError("cannot listen for HTTP", err)
	}
	collector := machine.NewCollector()
	ports := p.ports(disk, level, collector)
	p.origins, ports.Origins = origins, origins
	ports.Users, ports.NextSettings = users, p.nextSettings
	p.node, p.mode, err = start(p.sys, p.cfg, ports, p.log, p.fail, p.sharedDirErr, collector.Exhausted)
	if err != nil {
		listeners.Close()
		web.Close()
		return err
	}
	p.server = netio.NewServer(p.node, listeners, p.log)
	p.server.RecentLog = p.recent
	p.operators = netio.NewHTTP(p.server, web, p.mode.secret, p.log)
	if p.mode.serve != nil {
		p.mode.serve(p.server)
	}
	p.mode.recovery.Config, p.mode.recovery.Users = p.cfg, users
	if err := p.server.Recover(p.mode.recovery); err != nil {
		listeners.Close()
		web.Close()
		return err
	}
	p.log.Info("started", "version", node.Version, "pid", os.Getpid(),
		"shards", p.cfg.Shards, "maxclients", p.cfg.MaxClients, "config", p.cfg.File)
	for _, a := range listeners.Addrs() {
		p.log.Info("listening", "address", a.String())
	}
	for _, a := range web.Addrs() {
		p.log.Info("listening for HTTP", "address", a.String(), "console", "http://"+a.String()+"/")
	}
	return nil
}

// ports returns the node's interface to the operating system.
func (p *process) ports(disk vfs.Disk, level *slog.LevelVar, collector *machine.Collector) node.Ports {
	return node.Ports{
		Logger:    p.log,
		Process:   machine.Stats,
		Shutdown:  func() { notify(p.shutdown, struct{}{}) },
		Purge:     collector.Purge,
		Disk:      disk,
		Files:     findFile,
		Loaded:    p.endLoading,
		Collect:   runtime.GC,
		MaxOpen:   machine.MaxClients(),
		MemoryNow: collector.Memory,
		Pace:      collector.Pace,
		Witness:   cluster.NewWitness(disk, p.cfg.Dir, p.log),

		InBackground:      func(task func()) { go task() },
		UnthrottledMemory: collector.UnthrottledMemory,

		// Tests set this variable because their values are usually too few and too short to train a dictionary.
		CompressAll: p.cfg.Compression && os.Getenv("TEST_COMPRESS_ALL") != "",

		Apply: func(c *config.Config) error {
			if err := p.server.Relisten(c); err != nil {
				return err
			}
			level.Set(c.LogLevel)
			return nil
		},
	}
}

// endLoading receives the result of loading the RDB file.
func (p *process) endLoading(err error) {
	if err != nil {
		p.report(fmt.Errorf("cannot load the dump; fix the cause, or move the file away to start without its keys: %w",
			err))
	}
	p.read <- err
}

// awaitLoading passes on the result of loading. An invalid RDB file is the last reason to refuse the startup, so only
// now may the permissions of existing files change.
func (p *process) awaitLoading() {
	err := <-p.read
	if err == nil {
		restrictFiles(p.cfg, p.log)
	}
	p.loaded <- err
}

// fail stops a server that cannot continue.
func (p *process) fail(err error) {
	p.report(err)
	notify(p.failed, err)
}

// listenError prefixes an error with the action that failed, unless the cause is a TLS file rather than the port.
func listenError(action string, err error) error {
	if errors.Is(err, netio.ErrTLSFiles) {
		return err
	}
	return fmt.Errorf("%s: %w", action, err)
}

// tellSupervisor reports a state change to systemd, if it expects notifications (Type=notify).
func tellSupervisor(log *slog.Logger, state string) {
	if err := netio.Notify(os.Getenv("NOTIFY_SOCKET"), state); err != nil {
		log.Warn("cannot notify the supervisor", "state", state, "error", err)
	}
}
