// Package importio loads keys into a server from a running Redis (IMPORT), from a backup, or from files that Redis left
// in the data directory. It handles the connections and files, while package importer decides what to do with each
// command.
//
// An import follows its source like a replica. It sends commands through lanes, which are pipelined connections to the
// shard leaders.
//
// # Ways to load a file
//
// Append-only files and the restore-from backup are first turned into the server's RDB file. A file is then loaded in
// one of two ways. The first is the loader in package node, which needs no connection, and preserves values that have
// yet to be written to origins:
//
//   - A standalone server puts the keys directly into its shards.
//   - The first node of a new cluster writes the keys to its logs, so that replicas receive them. All keys must fit on
//     that node.
//
// The second way is through the lanes, which reach all nodes. Two methods use it. Both send the keys with
// importing.create, and use importing.repeat to retry those that fail because of a failover:
//
//   - Server.Fill initializes a cluster from restore-from or a large file. No clients are served yet, so it overwrites
//     keys and never rolls back.
//   - Server.Restore serves /api/restore while clients are active, so before it writes, it checks permissions, and
//     either memory or existing keys.
package importio

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/url"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"

	"duva/cluster/importer"
	"duva/cluster/netio/outbound"
	"duva/cluster/node"
	"duva/cluster/origin"
	"duva/resp"
)

// Server runs a node's imports and restores, one at a time.
type Server struct {
	Node    *node.Node
	Log     *slog.Logger
	Running context.Context // canceling it ends any import
	Group   *sync.WaitGroup // tracks the goroutines

	// Dial connects to a shard's leader, which treats the connection as a client with all permissions.
	Dial func(ctx context.Context, shard int) (net.Conn, error)

	last atomic.Pointer[importing] // the most recent import, or nil
}

// importing is the state of one import from a Redis server (see package importer), or of one restore. An import's
// goroutines are:
//
//	run     receives the dump, loads it, and applies the replication stream
//	follow  copies the stream from the source into a spool, and reconnects if necessary
//	ack     reports the import's progress to the source once a second
//
// Each lane has two more. All of them exit when the running context is canceled.
type importing struct {
	knowsBloom bool // see adoptBloomDefaults; used only by apply

	srv        *Server
	source     importer.Source
	server     *outbound.RedisServer
	target     importer.Target
	rights     node.Rights // permissions of the user who started the import
	skips      *skipping   // nil unless this is a restore with Skip
	running    context.Context
	cancel     context.CancelFunc
	lanes      []*lane
	stripes    int // number of lanes in use per shard
	stream     *Spool
	dumpOffset int64         // the dump's replication offset; constant once the lanes have a command
	moved      chan struct{} // signaled when m.handled grows or a lane receives replies; see await
	asked      chan struct{} // signaled when the source requests an acknowledgement

	sourceMemory int64 // the source's used_memory when the import began
	valkey9      bool  // the source is Valkey 9 or later

	tracksVectors bool // the source is a Redis that supports vector sets; see importer.Plan.TrackVectorSets

	keepsLibraries bool // this is a restore with Refuse, whose retries replace keys and indexes but never libraries

	read      atomic.Int64          // position of the current pass over the dump
	retryKeys map[importer.Key]bool // keys to write in a retry pass of a restore; nil means all
	recopies  atomic.Bool           // the recopier has more batches to copy

	copyRequest atomic.Pointer[copyRequest] // a request that the recopier has not picked up yet
	canSave     bool                        // see trySave; used only by FINISH

	mu        sync.Mutex
	state     importState
	err       error // why the import failed or the connection is down
	plan      *importer.Plan
	link      *sourceConn // connection for acknowledgements; nil while disconnected
	id        string      // the source's replication ID
	received  int64       // offset up to which the stream has been received
	handled   int64       // offset up to which commands have been passed to the lanes
	size      int64       // size of the dump in bytes
	got       int64       // bytes of the dump received so far
	keys      int64       // number of keys in the dump
	skipped   int64       // number of keys in the dump that origins own
	obstacle  error       // why the dump must not be loaded
	early     int64       // copied keys may already reflect the stream up to this offset; used only by run
	wroteKeys bool        // load has started writing keys; used only by its goroutine
	before    targetStats // statistics from before the import
	flushes   int64       // number of FLUSHALL and FLUSHDB commands passed to the lanes
	result    finished    // the result of FINISH

	sizeEstimated bool // size is an estimate, because a diskless dump is still arriving; mu guards it too
}

// importState is the state of an import, as IMPORT STATUS shows it.
type importState string

const (
	importReceives importState = "receiving the dump"
	importChecks   importState = "checking the dump"
	importLoads    importState = "loading the dump"
	importCatches  importState = "catching up"
	importFollows  importState = "following"
	importRedials  importState = "reconnecting" // only shown; see shownState
	importFinishes importState = "finishing"
	importFinished importState = "finished"
	importFailed   importState = "failed"
	importStopped  importState = "stopped"
)

// As returns a function that runs IMPORT commands with a user's permissions. See node.Node.SetImportAs.
func (s *Server) As(rights node.Rights) node.Import {
	return func(args [][]byte, reply func(write func(*resp.Reply))) {
		r, err := importer.Parse(args)
		if err != nil {
			reply(func(to *resp.Reply) { to.Error(err.Error()) })
			return
		}
		s.Group.Go(func() { reply(s.runImport(r, rights)) })
	}
}

// runImport runs an IMPORT command, and returns a function that writes its reply.
func (s *Server) runImport(r importer.Request, rights node.Rights) (write func(*resp.Reply)) {
	var err error
	m := s.last.Load()
	switch {
	case r.Action == importer.From:
		err = s.beginImport(r.Source, rights)
	case m == nil:
		err = errors.New("there is no import: begin with IMPORT FROM host port")
	case r.Action == importer.Status:
		text := m.status()
		return func(to *resp.Reply) { to.Verbatim("txt", text) }
	case r.Action == importer.Finish:
		var done finished
		if done, err = m.finish(r.Pause, r.Force); err == nil {
			return done.write
		}
		m.mu.Lock()
		err = m.warnOfLossLocked(err)
		m.mu.Unlock()
	case r.Action == importer.Stop:
		err = m.stop()
	}
	return func(to *resp.Reply) {
		if err != nil {
			to.Error("IMPORT " + err.Error())
			return
		}
		to.OK()
	}
}

// beginImport starts an import. It returns once the source has agreed to send its keys.
func (s *Server) beginImport(source importer.Source, rights node.Rights) error {
	server, err := s.importServer(source)
	if err != nil {
		return err
	}
	m, err := s.newImport(source, server, importReceives)
	if err != nil {
		return err
	}
	m.rights = rights
	conn, err := m.begin()
	if err != nil {
		m.fail(err)
		return fmt.Errorf("%s: %w", server.Address, err)
	}
	s.Log.Info("import begins", "source", server.Address)
	s.Group.Go(func() { m.run(conn) })
	return nil
}

// newImport creates the server's next import. It fails if another one is in progress.
func (s *Server) newImport(
	source importer.Source, server *outbound.RedisServer, state importState,
) (*importing, error) {
	losses := lossesFor(s.Node.Config(), logLosses(s.Log))
	target := importer.Target{Cluster: s.Node.Clustered() && !s.Node.Replicated(),
		AllDatabases: s.Node.HasAllDatabases(), Layout: s.Node.Layout().First(), Live: state == importReceives,
		Origins: origin.NewLines(s.Node.Config().Origins), SkipUnknown: losses.Skip, Level: s.Node.FeatureLevel()}
	m := &importing{srv: s, source: source, server: server, target: target,
		plan: importer.NewPlan(s.Node.Commands(), target), state: state,
		moved: make(chan struct{}, 1), asked: make(chan struct{}, 1)}
	m.plan.Losses = losses
	m.running, m.cancel = context.WithCancel(s.Running)
	if last := s.last.Load(); last != nil && !last.ended() || !s.last.CompareAndSwap(last, m) {
		m.cancel()
		return nil, errors.New("another import is under way: see IMPORT STATUS")
	}
	m.enter(state) // only now may INFO show the new state
	return m, nil
}

// importServer returns the settings for connecting to source. With TLS, it uses this server's certificates, as a
// replica would.
func (s *Server) importServer(source importer.Source) (*outbound.RedisServer, error) {
	u := url.URL{Scheme: "redis", Host: net.JoinHostPort(source.Host, source.Port)}
	if source.Password != "" {
		u.User = url.UserPassword(source.User, source.Password)
	}
	server, err := outbound.ParseRedisURL(u.String())
	if err != nil || !source.TLS {
		return server, err
	}
	c, err := outbound.TLSFilesOf(s.Node.Config()).Client()
	switch {
	case err != nil:
		return nil, err
	case source.AnyName && c.RootCAs == nil:
		return nil, errors.New("ANYNAME needs the CA of the source's certificate: set tls-ca-cert-file")
	case source.AnyName:
		outbound.AcceptAnyName(c)
	}
	server.Encrypt(c)
	return server, nil
}

// minSpoolBytes is how much of the stream may always be spooled. Beyond that, the import fails once the spool takes up
// half of the available disk space.
const minSpoolBytes = 16 << 30

// begin checks the source, opens the lanes, and requests the dump.
func (m *importing) begin() (*sourceConn, error) {
	c, err := m.dial()
	if err != nil {
		return nil, err
	}
	info, err := c.Ask("INFO")
	switch {
	case err == nil:
		err = m.judge(c, string(info.Text))
	case strings.HasPrefix(info.Err(), "NOAUTH "):
		err = fmt.Errorf("%w The source needs a password: add AUTH password to IMPORT FROM", err)
	}
	if _ = c.Close(); err != nil {
		return nil, err
	}
	m.stream = NewSpool(m.srv.Node.Config().Dir, func(waiting int64) bool {
		return waiting <= minSpoolBytes || waiting < m.srv.Node.DiskFree()
	})
	if err := m.stream.grow(); err != nil { // so that IMPORT FROM itself reports an unwritable directory
		return nil, err
	}
	context.AfterFunc(m.running, m.stream.Close)
	// If a server does not answer now, all of its evictions will later be attributed to this import.
	before, statsErr := m.askTargetStats()
	facts := importer.Facts(string(info.Text))
	m.noteSource(facts)
	switch {
	case facts["duva_version"] == "":
	case statsErr != nil:
		return nil, fmt.Errorf("it is not known whether the source is a node of this cluster: %w", statsErr)
	case identityOf(facts) == before.identity:
		return nil, errors.New("the source is this server, or another node of its cluster")
	}
	if before.otherOrigins != nil {
		return nil, before.otherOrigins
	}
	m.mu.Lock()
	m.before = before
	m.mu.Unlock()
	m.openLanes()
	return m.askDump()
}

// judge returns an error if the keys of the source, whose reply to INFO is given, can't be imported.
func (m *importing) judge(c *sourceConn, info string) error {
	if err := importer.Judge(info, m.target); err != nil {
		return err
	}
	if err := m.trackVectorSets(c, info); err != nil {
		return err
	}
	return m.checkTypeSettings(c, info)
}

// noteSource keeps what the sync needs from the source's INFO. A missing field counts as 0.
func (m *importing) noteSource(facts map[string]string) {
	m.sourceMemory, _ = strconv.ParseInt(facts["used_memory"], 10, 64)
	major, _, _ := strings.Cut(facts["valkey_version"], ".")
	version, _ := strconv.Atoi(major)
	m.valkey9 = version >= 9
	major, _, _ = strings.Cut(facts["redis_version"], ".")
	version, err := strconv.Atoi(major)
	m.mu.Lock()
	defer m.mu.Unlock()
	m.plan.BeforeRedis8 = err == nil && version < 8
}

// run imports the dump and then applies the stream.
func (m *importing) run(c *sourceConn) {
	dump, size, c, err := m.receive(c)
	if err != nil {
		m.fail(err)
		return
	}
	m.srv.Group.Go(func() { m.follow(c) })
	m.srv.Group.Go(m.ack)
	err = m.load(m.watch(dump, size))
	dump.Remove()
	if err == nil {
		err = m.apply()
	}
	m.fail(err)
}

// fail ends the import with an error, unless it has already ended.
func (m *importing) fail(err error) { m.end(importFailed, err) }

// end puts the import in a final state. It returns false if the import has already ended.
func (m *importing) end(state importState, err error) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.endLocked(state, err)
}

func (m *importing) endLocked(state importState, err error) bool {
	if m.over() {
		return false
	}
	m.err = m.warnOfLossLocked(err)
	m.enterLocked(state)
	m.cancel()
	if state == importFailed {
		m.srv.Log.Error("import failed", "source", m.server.Address, "error", err)
	}
	return true
}

// over reports whether the import has ended. The caller holds m.mu.
func (m *importing) over() bool {
	return m.state == importFailed || m.state == importStopped || m.state == importFinished
}

func (m *importing) ended() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.over()
}

// enter moves the import to state, unless it has ended.
func (m *importing) enter(state importState) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if !m.over() {
		m.enterLocked(state)
	}
}

// enterLocked sets the state and publishes it in INFO.
func (m *importing) enterLocked(state importState) {
	m.state = state
	m.srv.Node.ReportImport(string(m.shownState()))
}

// shownState returns the state for IMPORT STATUS and INFO. The caller holds m.mu.
func (m *importing) shownState() importState {
	if m.err != nil && (m.state == importCatches || m.state == importFollows) {
		return importRedials
	}
	return m.state
}

// noteLink records why the connection to the source is down, or nil once the source has accepted PSYNC. The caller
// holds m.mu.
func (m *importing) noteLink(err error) {
	if !m.over() {
		m.err = err
		m.enterLocked(m.state)
	}
}

func (m *importing) stop() error {
	if !m.end(importStopped, nil) {
		return errors.New("the import has ended already")
	}
	m.srv.Log.Info("import stopped", "source", m.server.Address)
	return nil
}

// status returns the text of IMPORT STATUS.
func (m *importing) status() string {
	m.mu.Lock()
	defer m.mu.Unlock()
	text := fmt.Sprintf("state:%s\r\nsource:%s\r\n", m.shownState(), m.server.Address)
	if m.err != nil {
		text += fmt.Sprintf("error:%.500s\r\n", m.err)
	}
	text += fmt.Sprintf("dump_bytes:%d\r\ndump_received_bytes:%d\r\ndump_keys:%d\r\n", m.size, m.got, m.keys)
	if m.sizeEstimated {
		text += "dump_bytes_estimated:1\r\n"
	}
	text += fmt.Sprintf("dump_read_bytes:%d\r\n", m.read.Load())
	text += fmt.Sprintf("stream_offset:%d\r\nstream_behind_bytes:%d\r\n", m.received, m.received-m.appliedLocked())
	if m.target.Origins.OwnsAny() {
		text += fmt.Sprintf("keys_left_to_origins:%d\r\nwrites_left_to_origins:%d\r\n", m.skipped, m.plan.Skipped())
	}
	if m.target.SkipUnknown {
		text += fmt.Sprintf("keys_skipped:%d\r\n", m.plan.Losses.Skipped())
	}
	if m.state == importFinished {
		text += fmt.Sprintf("keys:%d\r\npaused_ms:%d\r\n", m.result.keys, m.result.paused.Milliseconds())
	}
	return text + fmt.Sprintf("keys_to_copy_at_the_end:%d\r\nnot_supported:%s\r\nlast_refusal:%s\r\n",
		m.plan.Count(), m.plan.Left(), m.plan.LastError())
}
