// Package importio brings keys into a server: from a running Redis (IMPORT), from a backup, and from the files that a Redis has left in the
// directory. It has the connections and files; package importer decides what happens to the commands.
//
// An import follows its source as a replica does. Its commands go through lanes: connections to the leaders of the shards.
//
// # Ways to load a file
//
// Append-only files and the backup of restore-from first become the server's RDB file. A file then takes one of two
// paths. The loader of package node needs no connection, and keeps the values that origins have yet to receive:
//
//   - A standalone server puts the keys straight into its shards.
//   - In a takeover, the first node of a cluster writes them to its logs, because replicas follow. All must fit there.
//
// The lanes reach all nodes. They share importing.create, and importing.repeat for the keys that a failover costs:
//
//   - Server.Fill starts a cluster from restore-from or a large file. Clients wait, so it overwrites, and never undoes.
//   - Server.Restore serves /api/restore beside clients. So it checks rights, room and existing keys before it writes.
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
	"duva/cluster/internal/origincache/originkeys"
	"duva/cluster/internal/outbound"
	"duva/cluster/node"
	"duva/resp"
)

// Server runs the imports and restores of a node, one at a time.
type Server struct {
	Node    *node.Node
	Log     *slog.Logger
	Running context.Context // its end ends an import
	Group   *sync.WaitGroup // counts the goroutines

	// Dial connects to the leader of a shard, which serves the connection like that of a client with all rights.
	Dial func(ctx context.Context, shard int) (net.Conn, error)

	last atomic.Pointer[importing] // nil: there was none
}

// importing is one import of the keys of a Redis server: see package importer. Its goroutines are:
//
//	run     receives the dump, loads it, and applies the stream
//	follow  moves the stream from the source into a spool, and connects again if the connection is lost
//	ack     tells the source once a second how far the import has come
//
// Beside them each lane has two. All end when running ends.
type importing struct {
	knowsBloom bool // see adoptBloomDefaults; it belongs to apply

	srv     *Server
	source  importer.Source
	server  *outbound.RedisServer
	target  importer.Target
	rights  node.Rights // of the user who has begun the import
	skips   *skipping   // nil: this is no restore with Skip
	running context.Context
	cancel  context.CancelFunc
	lanes   []*lane
	stripes int // lanes of each shard that are in use
	stream  *Spool
	first   int64         // offset of the dump; it does not change once the lanes have a command
	moved   chan struct{} // handled has grown, or a lane has received replies: see await
	asked   chan struct{} // the source asks for an acknowledgement

	sourceMemory int64 // the source's used_memory when the import began
	valkey9      bool  // the source is Valkey 9 or later

	read     atomic.Int64          // position of the present pass over the dump
	only     map[importer.Key]bool // the keys that a further pass of a restore writes; nil: all
	recopies atomic.Bool           // the recopier has further batches

	copyRequest atomic.Pointer[copyRequest] // that the recopier has yet to take
	canSave     bool                        // see trySave; it belongs to FINISH

	mu       sync.Mutex
	state    importState
	fault    error // why the import has failed, or the connection is interrupted
	plan     *importer.Plan
	link     *sourceConn // carries the acknowledgements; nil: the connection is lost
	id       string      // of the source's history
	received int64       // offset in that history up to which the stream was received
	handled  int64       // offset up to which the lanes have the commands
	size     int64       // bytes of the dump
	got      int64       // bytes of the dump that have arrived
	keys     int64       // keys of the dump
	skipped  int64       // those of them that origins own
	obstacle error       // why the dump must not be loaded
	early    int64       // offset up to which copies may have the effects of the stream; it belongs to run
	changes  bool        // load has begun to write keys; only its goroutine uses this
	before   targetStats // before the import
	flushes  int64       // FLUSHALL and FLUSHDB that the lanes have got
	result   finished    // of FINISH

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
	importFinishes importState = "finishing"
	importFinished importState = "finished"
	importFailed   importState = "failed"
	importStopped  importState = "stopped"
)

// As returns the function that runs the IMPORT commands of a user: see node.Node.SetImportAs.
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

// runImport returns the reply to an IMPORT command.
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

// beginImport starts an import. It returns when the source has agreed to send its keys.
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

// newImport makes the next import of the server, unless another one is under way.
func (s *Server) newImport(source importer.Source, server *outbound.RedisServer, state importState) (*importing, error) {
	losses := lossesFor(s.Node.Config(), logLosses(s.Log))
	target := importer.Target{Cluster: s.Node.Clustered() && !s.Node.Replicated(), AllDatabases: s.Node.HasAllDatabases(),
		Layout: s.Node.Layout().First(), Live: state == importReceives,
		Origins: originkeys.New(s.Node.Config().Origins), SkipUnknown: losses.Skip}
	m := &importing{srv: s, source: source, server: server, target: target, plan: importer.NewPlan(s.Node.Commands(), target),
		state: state, moved: make(chan struct{}, 1), asked: make(chan struct{}, 1)}
	m.plan.Losses = losses
	m.running, m.cancel = context.WithCancel(s.Running)
	if last := s.last.Load(); last != nil && !last.ended() || !s.last.CompareAndSwap(last, m) {
		m.cancel()
		return nil, errors.New("another import is under way: see IMPORT STATUS")
	}
	m.enter(state) // only now may INFO show it
	return m, nil
}

// importServer returns the client's side of a source. With TLS it uses the certificates of this server, as a replica would.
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

// leastSpooled is the number of bytes of the stream that may always wait. If more wait, and take half of the free
// space, the import fails.
const leastSpooled = 16 << 30

// begin checks the source, opens the lanes, and asks for the dump.
func (m *importing) begin() (*sourceConn, error) {
	c, err := m.dial()
	if err != nil {
		return nil, err
	}
	info, err := c.Ask("INFO")
	_ = c.Close()
	switch {
	case err == nil:
		err = importer.Judge(string(info.Text), m.target)
	case strings.HasPrefix(info.Err(), "NOAUTH "):
		err = fmt.Errorf("%w The source needs a password: add AUTH password to IMPORT FROM", err)
	}
	if err != nil {
		return nil, err
	}
	m.stream = NewSpool(m.srv.Node.Config().Dir, func(waiting int64) bool {
		return waiting <= leastSpooled || waiting < m.srv.Node.DiskFree()
	})
	if err := m.stream.grow(); err != nil { // IMPORT FROM itself reports a directory that is not writable
		return nil, err
	}
	context.AfterFunc(m.running, m.stream.Close)
	before, unknown := m.askTargetStats() // all evictions of a server that is missing count
	facts := importer.Facts(string(info.Text))
	m.noteSource(facts)
	switch {
	case facts["duva_version"] == "":
	case unknown != nil:
		return nil, fmt.Errorf("it is not known whether the source is a node of this cluster: %w", unknown)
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

// noteSource keeps what the sync needs from the source's INFO. A missing field counts as 0.
func (m *importing) noteSource(facts map[string]string) {
	m.sourceMemory, _ = strconv.ParseInt(facts["used_memory"], 10, 64)
	major, _, _ := strings.Cut(facts["valkey_version"], ".")
	version, _ := strconv.Atoi(major)
	m.valkey9 = version >= 9
}

// run imports the dump and then the stream.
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

// fail ends the import with an error, unless it has ended already.
func (m *importing) fail(err error) { m.end(importFailed, err) }

// end ends the import in a state. It returns false if the import has ended already.
func (m *importing) end(state importState, err error) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.endLocked(state, err)
}

func (m *importing) endLocked(state importState, err error) bool {
	if m.over() {
		return false
	}
	m.fault = m.warnOfLossLocked(err)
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

// enter begins the next state of an import that has not ended.
func (m *importing) enter(state importState) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if !m.over() {
		m.enterLocked(state)
	}
}

// enterLocked sets the state, and shows it in INFO.
func (m *importing) enterLocked(state importState) {
	m.state = state
	m.srv.Node.ReportImport(string(state))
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
	text := fmt.Sprintf("state:%s\r\nsource:%s\r\n", m.state, m.server.Address)
	if m.fault != nil {
		text += fmt.Sprintf("error:%.500s\r\n", m.fault)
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
	if m.state == importFinished {
		text += fmt.Sprintf("keys:%d\r\npaused_ms:%d\r\n", m.result.keys, m.result.paused.Milliseconds())
	}
	return text + fmt.Sprintf("keys_to_copy_at_the_end:%d\r\nnot_supported:%s\r\nlast_refusal:%s\r\n", m.plan.Count(), m.plan.Left(), m.plan.LastError())
}
