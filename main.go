// Duva is a distributed cache server that speaks the Redis protocol.
//
//	duva [settings-file] [--name value ...]
//
// See README.md, or run it with --help.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"net"
	"os"
	"os/signal"
	"path/filepath"
	"runtime"
	"slices"
	"syscall"
	"time"

	"duva/actor"
	"duva/actor/logs"
	"duva/cluster"
	"duva/cluster/machine"
	"duva/cluster/netio"
	"duva/cluster/node"
	"duva/cluster/origin"
	"duva/cluster/peer"
	"duva/config"
	"duva/persist"
	"duva/persist/vfs"
)

const (
	shutdownGrace = 5 * time.Second // time for connections to finish their commands
	logGrace      = time.Second     // time to write the last lines of the log
)

// Exit statuses.
const (
	exitFailed  = 1 // could not start, an actor panicked, the health check failed, or a command returned an error
	exitUsage   = 2 // a setting is wrong; the program has opened nothing
	exitHurried = 3 // a repeated SIGINT interrupted the shutdown
	exitPartial = 4 // --recover has written its file, but slots are missing or files are damaged
)

func main() { os.Exit(runAs(os.Args, os.Environ(), os.Stdout, os.Stderr)) }

// The images have links with these names to the program.
var (
	serverNames = []string{"redis-server", "valkey-server"}
	clientNames = []string{"redis-cli", "valkey-cli"}
)

// runAs runs the server or the client, depending on the name in a command line. A container appends its command to the
// entry point, so the name may also be the first argument, unless that is a settings file.
func runAs(line, env []string, stdout, stderr io.Writer) int {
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

// isSettingsFile reports whether an argument names a file other than this program. A path to a missing file counts,
// too: the server must not start without the password that may be in it.
func isSettingsFile(arg string) bool {
	file, err := os.Stat(arg)
	if err != nil {
		return filepath.Base(arg) != arg
	}
	program, _ := os.Stat(os.Args[0])
	return !file.IsDir() && !os.SameFile(file, program)
}

// run starts the node, waits for a signal or SHUTDOWN, and stops the node. It returns the exit status.
func run(args, env []string, stdout, stderr io.Writer) int {
	cfg, err := config.LoadFrom(args, env, config.Files{Read: os.ReadFile, Glob: filepath.Glob})
	var completion config.WantCompletion
	switch {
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
		return check(cfg, err, stdout, stderr)
	case err != nil:
		fmt.Fprintf(stderr, "duva: wrong settings:\n%v\n", err)
		return exitUsage
	case cfg.Recovery != nil:
		return recoverKeys(cfg, stdout, stderr)
	}
	if err := settle(cfg); err != nil {
		fmt.Fprintf(stderr, "duva: %v\n", err)
		return exitUsage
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
		fmt.Fprintf(stderr, "duva: logfile: %v\n", machine.AdviseService(cfg, filepath.Dir(cfg.LogFile), err))
		return exitFailed
	}
	defer log.Close(logGrace)
	// Package net/http reports to the log of the standard library, for example if a web service sends more than it has announced.
	slog.SetLogLoggerLevel(slog.LevelDebug)
	slog.SetDefault(log.Logger)
	for _, w := range cfg.Warnings {
		log.Warn(w)
	}
	return serve(cfg, log, level)
}

// check reports all faults of the settings, and of the files, names and memory that they need. err is the error of config.Load.
func check(cfg *config.Config, err error, stdout, stderr io.Writer) int {
	faults := []error{err, settle(cfg)}
	users, err := node.LoadUsers(cfg, findFile)
	faults = append(faults, err)
	disk := vfs.OS(cfg.Dir)
	if err := cluster.CheckLevel(cfg.Dir, disk); err != nil { // the other checks would misjudge its files
		fmt.Fprintln(stderr, errors.Join(append(faults, err)...))
		return exitUsage
	}
	ofPassword, passwordFault := cluster.CheckPassword(cfg, users, disk)
	ofKeys, keysFault := netio.CheckDirectory(cfg, cluster.HasKeys(disk))
	cfg.Warnings = slices.Concat(cfg.Warnings, cluster.CheckDoor(cfg, users, disk), ofPassword, ofKeys)
	faults = append(faults, passwordFault, keysFault, cluster.CheckLog(*cfg, disk), cluster.CheckStorage(cfg, disk))
	faults = append(faults, netio.Check(cfg, machine.Memory())...)
	for _, w := range cfg.Warnings {
		fmt.Fprintf(stderr, "warning: %s\n", w)
	}
	for _, note := range cfg.Notes {
		fmt.Fprintln(stdout, note)
	}
	if err := errors.Join(faults...); err != nil {
		fmt.Fprintln(stderr, err)
		return exitUsage
	}
	fmt.Fprintln(stdout, "the settings are valid")
	return 0
}

// recoverKeys carries out --recover.
func recoverKeys(cfg *config.Config, stdout, stderr io.Writer) int {
	if cfg.ACLFile != "" && !filepath.IsAbs(cfg.ACLFile) { // it is relative to the directory of the server
		cfg.ACLFile = filepath.Join(cfg.Recovery.From[0], cfg.ACLFile)
	}
	users, err := node.LoadUsers(cfg, findFile)
	if err != nil {
		fmt.Fprintf(stderr, "duva: %v\n", err)
		return exitUsage
	}
	switch complete, err := cluster.Recover(cfg, users, stdout, stderr); {
	case err != nil:
		fmt.Fprintf(stderr, "duva: %v\n", err)
		return exitFailed
	case !complete:
		return exitPartial
	}
	return 0
}

// enterDirectory is netio.EnterDirectory, which a signal interrupts.
func enterDirectory(cfg *config.Config, disk vfs.Disk, log *slog.Logger) (vfs.Disk, error) {
	if cfg.InMemory() {
		return vfs.Discard, nil
	}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, syscall.SIGINT)
	defer stop()
	return netio.EnterDirectory(ctx, cfg, cluster.HasKeys(disk), log)
}

// enterVolume prepares the volume of a container. If the server may not write there, the image for Compose does not
// start. The plain image only warns, because pods that never need a dump run that way.
func enterVolume(cfg *config.Config) error {
	if err := machine.TakeVolume(cfg); err != nil {
		return err
	}
	stores := !cfg.InMemory() && (len(cfg.Save) > 0 || cfg.AppendOnly || cfg.Member())
	if cfg.Image == "" || !stores || !errors.Is(netio.Writable("."), fs.ErrPermission) {
		return nil
	}
	fault := fmt.Sprintf("the user %[1]d may not write to %[2]s, so a restart would lose the keys: run "+
		"'chown -R %[1]d' on the volume, or let the image with the tag VERSION-compose start as root",
		os.Geteuid(), cfg.Dir)
	if cfg.Image == config.ComposeImage {
		return errors.New(fault)
	}
	cfg.Warnings = append(cfg.Warnings, fault)
	return nil
}

// settle completes the settings with values that only the operating system knows.
func settle(cfg *config.Config) error {
	for _, name := range []*string{&cfg.File, &cfg.PasswordFile} {
		if *name == "" {
			continue
		}
		file, err := filepath.Abs(*name)
		if err != nil {
			return fmt.Errorf("%s: %w", *name, err)
		}
		*name = file
	}
	if err := machine.PlaceService(cfg, netio.Writable); err != nil {
		return err
	}
	if err := os.Chdir(cfg.Dir); err != nil {
		if dir, e := filepath.Abs(cfg.Dir); e == nil && errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("dir: there is no directory %s: create it, or correct --dir", dir)
		}
		return fmt.Errorf("dir: %w", err)
	}
	dir, err := filepath.Abs(".")
	if err != nil {
		return fmt.Errorf("dir: %w", err)
	}
	cfg.Dir = dir
	if processors := runtime.GOMAXPROCS(0); cfg.Threads > processors {
		cfg.Warnings = append(cfg.Warnings, fmt.Sprintf("threads lowered from %d to %d, the number of processors", cfg.Threads, processors))
		cfg.Threads = processors
	}
	if limit := machine.MaxClients(); limit > 0 && (cfg.MaxClients == 0 || cfg.MaxClients > limit) {
		if cfg.MaxClients > limit {
			cfg.Warnings = append(cfg.Warnings, fmt.Sprintf("maxclients lowered from %d to %d because of the limit of open files", cfg.MaxClients, limit))
		}
		cfg.MaxClients = limit
	}
	err = cfg.LimitMemory(machine.Memory())
	if persist.Exists(vfs.OS(dir)) != nil {
		err = errors.Join(err, cfg.CheckWithoutLog())
	}
	return err
}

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

// process is the running server with its ports, and everything that can end it.
type process struct {
	cfg    *config.Config
	log    *slog.Logger
	recent func() []byte // the last lines of the log

	node      *node.Node
	member    membership
	server    *netio.Server
	operators *netio.HTTP
	origins   []origin.Origin
	sys       *actor.System

	crowded error // why the directory must have no log; nil: no other server uses it

	again    interrupts
	now      func() time.Time
	signals  chan os.Signal // if the buffer is full, further signals are dropped; they would change nothing
	shutdown chan struct{}  // SHUTDOWN
	loaded   chan error     // gets one value when the dump was loaded, or could not be
	failed   chan error     // gets the reason if the server cannot continue
}

// serve runs the server until a signal or SHUTDOWN, and returns the exit status.
func serve(cfg *config.Config, lines *logs.Logger, level *slog.LevelVar) int {
	p := &process{
		cfg: cfg, log: lines.Logger, recent: lines.Recent,
		now: time.Now, signals: make(chan os.Signal, 8), shutdown: make(chan struct{}, 1), loaded: make(chan error, 1), failed: make(chan error, 1),
	}
	signal.Notify(p.signals, syscall.SIGTERM, syscall.SIGINT)
	if cfg.Threads > 0 {
		runtime.GOMAXPROCS(cfg.Threads)
	}
	p.sys = actor.New(actor.Options{Logger: p.log, Exit: func(status int) {
		lines.Close(logGrace)
		os.Exit(status)
	}})
	disk := vfs.OS(cfg.Dir)
	release, err := p.claim(disk)
	defer release()
	if err == nil {
		err = p.open(disk, level)
	}
	if err != nil {
		p.log.Error("cannot start", "error", err)
		return exitFailed
	}
	go p.server.Serve()
	go p.operators.Serve()
	status := p.wait()
	if status == exitHurried {
		return status
	}
	return p.stop(status)
}

// open opens the ports and starts the node. After an error no port is open.
func (p *process) open(disk vfs.Disk, level *slog.LevelVar) error {
	if err := cluster.CheckLevel(p.cfg.Dir, disk); err != nil {
		return err
	}
	users, err := node.LoadUsers(p.cfg, findFile)
	if err != nil {
		return err
	}
	warnings, err := cluster.CheckPassword(p.cfg, users, disk)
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
		return fmt.Errorf("cannot listen: %w", err)
	}
	p.cfg.Port = listeners.Port()
	if disk, err = enterDirectory(p.cfg, disk, p.log); err != nil { // only now: a Redis that still runs here has the port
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
		return fmt.Errorf("cannot listen for HTTP: %w", err)
	}
	ports := p.ports(disk, level)
	p.origins, ports.Origins = origins, origins
	ports.Users = users
	p.node, p.member, err = start(p.sys, p.cfg, ports, p.log, p.failed, p.crowded)
	if err != nil {
		listeners.Close()
		web.Close()
		return err
	}
	p.server = netio.NewServer(p.node, listeners, p.log)
	p.server.RecentLog = p.recent
	p.operators = netio.NewHTTP(p.server, web, p.member.secret, p.log)
	if p.member.serve != nil {
		p.member.serve(p.server)
	}
	p.member.recovery.Config, p.member.recovery.Users = p.cfg, users
	if err := p.server.Recover(p.member.recovery); err != nil {
		listeners.Close()
		web.Close()
		return err
	}
	p.log.Info("started", "version", node.Version, "pid", os.Getpid(), "shards", p.cfg.Shards, "maxclients", p.cfg.MaxClients, "config", p.cfg.File)
	for _, a := range listeners.Addrs() {
		p.log.Info("listening", "address", a.String())
	}
	for _, a := range web.Addrs() {
		p.log.Info("listening for HTTP", "address", a.String(), "console", "http://"+a.String()+"/")
	}
	return nil
}

// ports returns everything that the node needs from the operating system.
func (p *process) ports(disk vfs.Disk, level *slog.LevelVar) node.Ports {
	collector := machine.NewCollector()
	return node.Ports{
		Logger:   p.log,
		Process:  machine.Stats,
		Shutdown: func() { notify(p.shutdown, struct{}{}) },
		Purge:    collector.Purge,
		Disk:     disk,
		Files:    findFile,
		Loaded:   func(err error) { p.loaded <- err },
		Collect:  runtime.GC,
		MaxOpen:  machine.MaxClients(),
		Memory:   machine.Memory(),
		Pace:     collector.Pace,
		Witness:  cluster.NewWitness(disk, p.cfg.Dir, p.log),
		Apply: func(c *config.Config) error {
			if err := p.server.Relisten(c); err != nil {
				return err
			}
			level.Set(c.LogLevel)
			return nil
		},
	}
}

// stop closes the connections, the node and its log, and returns the exit status.
func (p *process) stop(status int) int {
	tellSupervisor(p.log, "STOPPING=1")
	stopped := make(chan struct{})
	go func() {
		p.member.leave()
		p.closeConnections()
		p.member.close()
		p.sys.Stop()
		for _, o := range p.origins {
			o.Close()
		}
		close(stopped)
	}()
	for {
		select {
		case <-stopped:
			p.log.Info("stopped")
			return status
		case s := <-p.signals:
			if p.again.hurry(s, p.now()) {
				p.log.Warn("stopped immediately; replies may be lost", "signal", s.String())
				return exitHurried
			}
		}
	}
}

// closeConnections lets the clients finish their commands. It does not wait for them while a shard is busy, because a script may occupy the
// goroutine of a connection for seconds. The log or the last dump has every write that was acknowledged.
func (p *process) closeConnections() {
	closed := make(chan struct{})
	go func() {
		p.server.Shutdown(shutdownGrace)
		p.operators.Shutdown(shutdownGrace)
		close(closed)
	}()
	for {
		select {
		case <-closed:
			return
		case <-time.After(busyPeriod):
			if p.node.Busy() {
				p.log.Warn("a shard is busy, so the server stops without waiting for its clients")
				return
			}
		}
	}
}

// busyPeriod is the time between two looks at the shards while clients finish their commands.
const busyPeriod = 250 * time.Millisecond

// membership ends this run of a member: leave passes its leads to other nodes, and close closes its log. For a server alone
// leave does nothing, and close only closes the log of --appendonly yes. serve lets the server run commands that other nodes
// forward; it is nil for a server alone. secret is that of the cluster.
type membership struct {
	leave, close func()
	serve        func(*netio.Server)
	secret       []byte
	recovery     netio.Recovery
}

// alone returns the membership of a server that stands alone.
func alone(j *cluster.Journal) membership {
	return membership{leave: func() {}, close: func() { j.Close("the process ends") }}
}

// start starts the server: alone, with or without a log, or as a member of a cluster if the settings or an existing log ask
// for one. failed gets the reason if the process must end later. For crowded see process.
func start(sys *actor.System, cfg *config.Config, ports node.Ports, log *slog.Logger, failed chan<- error, crowded error) (n *node.Node, end membership, err error) {
	stop := func(err error) { notify(failed, err) }
	journal := cluster.JournalPorts{Node: ports, Disk: ports.Disk, Boot: machine.BootID(), Stop: stop}
	if err := cluster.HandOver(func() *actor.System { return actor.New(actor.Options{Logger: log}) }, cfg, journal); err != nil {
		return nil, end, err
	}
	if cluster.HasJournal(ports.Disk) && !cfg.Member() {
		cfg.KeepLog()
	}
	switch {
	case cfg.AppendOnly && !cfg.Member() && !cluster.HasMembersLog(ports.Disk):
		cfg.AsAlone(runtime.GOMAXPROCS(0))
		j, err := cluster.StartJournal(sys, cfg, journal)
		if err != nil {
			return nil, end, err
		}
		return j.Node, alone(j), nil
	case persist.Exists(ports.Disk) != nil && !cfg.Member():
		if len(cfg.Save) > 0 {
			warnUnwritable(log)
		}
		cfg.AsAlone(runtime.GOMAXPROCS(0))
		j := cluster.StartAlone(sys, cfg, journal, crowded)
		return j.Node, alone(j), nil
	}
	secret, err := netio.ReadSecret(cfg.ClusterSecretFile)
	if err != nil {
		return nil, end, err
	}
	listeners, err := netio.ListenPeers(cfg, log)
	if err != nil {
		return nil, end, fmt.Errorf("cannot listen for other nodes: %w", err)
	}
	packets, err := netio.ListenPackets(cfg, listeners.Port(), log)
	if err != nil {
		listeners.Close()
		return nil, end, fmt.Errorf("cannot open the UDP port for other nodes: %w", err)
	}
	sentinel, err := netio.ListenSentinel(cfg, log)
	if err != nil {
		listeners.Close()
		packets.Close()
		return nil, end, fmt.Errorf("cannot open the sentinel-port: %w", err)
	}
	var processors cluster.Processors // zero: the member keeps those of the setting threads
	if cfg.Threads == 0 {
		processors = machine.Processors()
	}
	var peers *netio.Peers
	restoreDue := make(chan struct{}, 1)
	client, peerAddress := netio.Announced(cfg, listeners.Port())
	m, err := cluster.Start(sys, cfg, cluster.Ports{
		Node: ports,
		Links: func(h peer.Handler) peer.Links {
			peers = netio.NewPeers(listeners, h, secret, log)
			return peers
		},
		Packets: packets, Secret: secret,
		Disk: ports.Disk, Boot: machine.BootID(), Client: client, Peer: peerAddress,
		Stop: stop, Processors: processors, Sentinel: sentinel,
		Restore:     func() { notify(restoreDue, struct{}{}) },
		FetchBackup: func(done func(error)) { go func() { done(netio.FetchBackup(context.Background(), cfg, log)) }() },
	})
	if err != nil {
		sentinel.Close()
		listeners.Close()
		packets.Close()
		return nil, end, err
	}
	log.Info("listening for other nodes", "address", peerAddress)
	sentinel.Start(m.Node)
	recovery := netio.Recovery{Cluster: m, Due: restoreDue}
	return m.Node, membership{secret: secret, recovery: recovery, serve: peers.SetServer, leave: m.Leave, close: func() {
		sentinel.Close()
		m.Close("the process ends")
		peers.Close()
		packets.Close()
	}}, nil
}

// warnUnwritable warns before there are keys to lose: the first dump is often made hours after the start.
func warnUnwritable(log *slog.Logger) {
	if err := netio.Writable("."); err != nil {
		log.Warn("the server cannot save its keys: correct the rights of the directory, or choose another one with --dir", "error", err)
	}
}

// claim locks the working directory until release. As with Redis, servers without a log may share a directory, and the second
// one gets a warning. A log would hide the dump of the other server at its next start, so claim returns an error then.
// If the directory cannot be locked, claim does nothing.
func (p *process) claim(disk vfs.Disk) (release func() error, err error) {
	cfg, log := p.cfg, p.log
	if cfg.InMemory() { // such nodes may share a directory
		return func() error { return nil }, cluster.CheckStorage(cfg, disk)
	}
	release, err = disk.Lock(".")
	if err == nil {
		return release, nil
	}
	release = func() error { return nil }
	if !errors.Is(err, vfs.ErrLocked) {
		return release, nil
	}
	p.crowded = fmt.Errorf("another server uses the directory %s, and a server with a log needs a directory of its own: change --dir", cfg.Dir)
	if cfg.AppendOnly || persist.Exists(disk) == nil {
		return release, p.crowded
	}
	log.Warn("another server uses this directory; if both use the same dbfilename, each overwrites the other's dump: change --dir or --dbfilename",
		"dir", cfg.Dir, "dbfilename", cfg.DBFilename)
	return release, nil
}

// interrupts detects a repeated SIGINT: somebody presses Ctrl-C again because the shutdown takes too long.
// No other signal speeds up a shutdown. Supervisors repeat SIGTERM, and that must not cost the last dump. Nor must programs
// such as npm, which pass on the SIGINT that the terminal has sent to all processes.
type interrupts struct {
	last os.Signal
	at   time.Time
}

const echo = 200 * time.Millisecond // a SIGINT that follows another one so soon counts as the same

// hurry reports whether the signal s must end a shutdown immediately.
func (i *interrupts) hurry(s os.Signal, now time.Time) bool {
	again := s == syscall.SIGINT && i.last == s
	if again && now.Sub(i.at) < echo {
		return false
	}
	i.last, i.at = s, now
	return again
}

// findFile returns the directory and the name of a file. It follows links. If the file does not exist, CONFIG REWRITE and
// ACL SAVE make a new one.
func findFile(name string) (dir vfs.Disk, base string, err error) {
	file, err := filepath.EvalSymlinks(name)
	if errors.Is(err, fs.ErrNotExist) {
		file, err = name, nil
	}
	return vfs.OS(filepath.Dir(file)), filepath.Base(file), err
}

// wait returns the exit status when it is time to stop: after a signal and the last dump, after SHUTDOWN,
// or if the dump could not be loaded.
func (p *process) wait() (status int) {
	var saved chan bool // nil until the first signal
	for {
		select {
		case err := <-p.loaded:
			if err != nil {
				p.log.Error("cannot load the dump; stopping without changing it", "error", err)
				return exitFailed
			}
			p.log.Info("Ready to accept connections")
			tellSupervisor(p.log, "READY=1")
		case err := <-p.failed:
			p.log.Error("the server must stop", "error", err)
			return exitFailed
		case s := <-p.signals:
			switch hurry := p.again.hurry(s, p.now()); {
			case saved == nil:
				p.log.Info("stopping", "signal", s.String())
				saved = make(chan bool, 1)
				go func() { saved <- save(p.node, s, p.log) }()
			case hurry:
				p.log.Warn("stopped immediately, without a dump", "signal", s.String())
				return exitHurried
			}
		case done := <-saved:
			if done {
				return 0
			}
			saved, p.again = nil, interrupts{}
		case <-p.shutdown:
			p.log.Info("stopping", "command", "SHUTDOWN")
			return 0
		}
	}
}

// save writes the last dump, if the settings require one. If it fails, the server continues to run, as
// Redis does. SHUTDOWN NOSAVE stops it nevertheless, and so does a signal after CONFIG SET save "".
func save(n *node.Node, s os.Signal, log *slog.Logger) (done bool) {
	setting := n.Config().ShutdownOnSigterm
	if s == syscall.SIGINT {
		setting = n.Config().ShutdownOnSigint
	}
	if !n.SavesOnSignal(setting) {
		return true
	}
	err := n.SaveAtEnd()
	if err != nil {
		log.Error("cannot save the dump, so the server continues to run; SHUTDOWN NOSAVE stops it without a dump", "error", err)
	}
	return err == nil
}

// tellSupervisor reports a change of state to systemd, if it waits for that (Type=notify).
func tellSupervisor(log *slog.Logger, state string) {
	if err := netio.Notify(os.Getenv("NOTIFY_SOCKET"), state); err != nil {
		log.Warn("cannot notify the supervisor", "state", state, "error", err)
	}
}

// notify sends a reason to stop, unless another one is waiting.
func notify[T any](c chan<- T, reason T) {
	select {
	case c <- reason:
	default: // the server is stopping already
	}
}
