package clustertest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"time"

	"duva/actor/sim"
	"duva/cluster"
	"duva/cluster/node"
	"duva/cluster/origin"
	"duva/cluster/peer"
	"duva/config"
	"duva/persist"
	"duva/persist/datadir"
	"duva/persist/vfs"
	"duva/raft"
)

// server is a simulated machine: a disk, and the process on it, which can end and start again.
type server struct {
	w      *World
	number int
	name   string
	host   *sim.Node
	seat   int // the server whose addresses it has: its own number, unless two servers have exchanged their addresses
	disk   *vfs.Sim
	flags  []string // further settings of its next start
	etc    *vfs.Sim // holds its aclfile; may be nil

	beforeOpen func(name string) // called before its process opens a file; may be nil

	// The addresses for clients and for other nodes; see locate.
	client string
	peer   netip.AddrPort

	up       bool
	lives    int
	stopped  int  // the last life that has got SIGTERM
	kernel   byte // the boot id, which changes with each power cut
	member   *cluster.Member
	process  *process
	links    *links
	packets  *packets
	lines    []*line // connections of clients
	level    int     // the highest level that its release knows; 0: the present one
	retires  bool    // the operator removes the server
	moves    int     // number of the address: the first one is 0
	moved    bool    // the server has had another address
	replaced bool    // its disk was replaced
	restored bool    // its disk was set back to an earlier state
	dying    error   // why the process must end after the present step
	mayEnd   bool    // the test expects the process to end

	blank   bool          // its process has started without a log
	stalled time.Duration // the end of its last pause

	dismissed bool          // the operator has sent CLUSTER FORGET for it, at any time
	displaced bool          // see World.noteDisplaced
	removed   time.Duration // until then it has considered itself removed from the cluster; 0: never

	// The state of the server at the last call of World.look.
	applied map[int]uint64       // by shard: the latest index that the server has applied
	stages  map[raft.Group]stage // the furthest so far
	led     map[int]lead         // by group: the latest term in which the server has led it
	version version              // of its topology

	sent     traffic
	inlet    inlet
	diskRate bandwidth // of writes
	snapRate bandwidth // of reads and writes of snapshots, so that a small one takes as long as a large one

	full  bool          // the disk has no room for further files
	slow  time.Duration // of each sync, beside the usual time
	fails string        // the next operation of this kind fails: write, sync or syncdir
	frail bool          // the sync of a directory has failed, so a power cut may delete a file of the log
	hurt  bool          // an operation has failed in this life, so the process may end
}

// newServer adds a server with an empty disk. Its process does not run yet.
func (w *World) newServer() *server {
	s := &server{w: w, number: w.lastServer, seat: w.lastServer, name: fmt.Sprint("n", w.lastServer+1)}
	s.applied, s.stages, s.led = map[int]uint64{}, map[raft.Group]stage{}, map[int]lead{}
	s.locate()
	w.lastServer++
	s.host = w.World.World.Node(s.name)
	s.newDisk(nil)
	if w.Plan.Distance > 0 {
		s.inlet.latency = w.upTo(w.Plan.Distance)
	}
	w.servers = append(w.servers, s)
	return s
}

// newDisk gives the server a disk with the content of an image; nil means an empty one.
func (s *server) newDisk(image *vfs.Image) {
	s.disk = vfs.NewSim(image, vfs.Faults{Tears: vfs.AllTears, Garbage: true, Stale: true}, vfs.Seeded(s.w.Uint64()))
	s.disk.Watch = func(op int, what, _ string) {
		if what == "sync" || what == "syncdir" {
			s.w.Spend(50*time.Microsecond + s.slow + s.w.upTo(s.w.Plan.SyncMax))
		}
		points := s.disk.Faults.Points[:0]
		switch {
		case s.full && (what == "allocate" || what == "create"):
			points = append(points, vfs.Point{Op: op, Kind: vfs.NoSpace})
			s.w.sometimes("disk full")
		case s.fails == what:
			points = append(points, vfs.Point{Op: op, Kind: vfs.IOError})
			s.fails, s.hurt, s.frail = "", true, s.frail || what == "syncdir"
			s.w.struck(s, "disk error: "+what)
		}
		s.disk.Faults.Points = points
	}
}

// clientAddress returns the address of a server for clients.
func clientAddress(seat, moves int) string { return fmt.Sprintf("10.0.%d.%d:7000", moves, seat+1) }

// locate sets the addresses of the server.
func (s *server) locate() {
	s.client = clientAddress(s.seat, s.moves)
	s.peer = netip.MustParseAddrPort(config.PeerAddress(s.client))
}

// relocate gives the server new addresses.
func (s *server) relocate() {
	s.moves++
	s.moved = true
	s.locate()
}

// exchange gives two servers the addresses of each other.
func exchange(a, b *server) {
	a.seat, b.seat, a.moves, b.moves = b.seat, a.seat, b.moves, a.moves
	for _, s := range []*server{a, b} {
		s.moved = true
		s.locate()
	}
}

// serverAt returns the server with an address for other nodes, or nil.
func (w *World) serverAt(peer netip.AddrPort) *server {
	all := w.machines()
	if i := slices.IndexFunc(all, func(s *server) bool { return s.peer == peer }); i >= 0 {
		return all[i]
	}
	return nil
}

// serverOf does the same as serverAt for an address as text.
func (w *World) serverOf(peer string) *server {
	at, _ := netip.ParseAddrPort(peer)
	return w.serverAt(at)
}

// start starts the server's process, unless it runs.
func (s *server) start() {
	w := s.w
	if s.up {
		return
	}
	s.lives++
	if s.lives > 1 {
		s.host.Restart()
	}
	s.up, s.dying, s.fails, s.hurt = true, nil, "", false
	w.Tracef("%s starts life %d", s.name, s.lives)
	cfg, err := config.Load(append(w.settings(s), s.flags...), nil, nil)
	if err != nil {
		panic("clustertest: settings: " + err.Error())
	}
	s.process = &process{began: w.Elapsed(), greeted: map[*process]time.Duration{}, gaveUp: map[string]time.Duration{}}
	s.links = &links{s: s, life: s.lives, process: s.process, outs: map[raft.NodeID]*out{}}
	s.packets = &packets{links: s.links}
	s.blank = len(w.intrusion.outsiders) > 0 && !s.hasLog()
	w.checkPremise()
	// A restored server that has also moved may be called a copy. Its operator insists on it.
	if _, err := s.disk.Stat(datadir.Copied); err == nil && s.restored {
		_ = s.disk.Remove(datadir.Copied) // otherwise the start fails
	}
	ports := node.Ports{Logger: slog.New(logs{s}), Disk: s.disk, Shutdown: func() { s.stop(nil) }}
	ports.Cores, ports.Memory = max(1, w.Plan.Cores), w.Plan.RAM
	ports.CompressAll = s.compressesAll()
	if s.etc != nil {
		ports.Files = func(path string) (vfs.Disk, string, error) { return s.etc, path, nil }
	}
	if len(cfg.Users) > 0 || cfg.ACLFile != "" {
		ports.Users, err = node.LoadUsers(cfg, ports.Files)
		if err != nil {
			panic("clustertest: users: " + err.Error())
		}
	}
	if w.rows != nil {
		ports.Origins = []origin.Origin{w.rows.port(s)}
	}
	if w.behind != nil {
		ports.Origins = append(ports.Origins, behindPort{w.behind, s})
	}
	if w.through != nil {
		ports.Origins = append(ports.Origins, behindPort{w.through.behind, s})
	}
	if s.outsider() {
		ports.Origins = nil
	}
	sys := s.host.System()
	s.process.age = sys.Elapsed
	m, err := cluster.Start(sys, cfg, cluster.Ports{
		Node: ports,
		Links: func(h peer.Handler) peer.Links {
			s.links.handler = h
			return s.links
		},
		Disk: pacedDisk{s.disk, s}, Level: s.level, Boot: [16]byte{1, s.kernel}, Client: s.client, Peer: s.peer.String(), Stop: s.stop, Packets: s.packets,
		Log: func(opt persist.Options) persist.Options {
			opt.SegmentBytes, opt.SnapshotBytes = w.Plan.Segment, w.Plan.Snapshot
			opt.MaxBytes = cmp.Or(w.Plan.LogBytes, 64<<20)
			return opt
		},
		ComparePeriod: w.corruption.period, Clock: s.driftingClock(), ChunkBytes: w.Plan.ChunkBytes,
	})
	switch {
	case err == nil:
		s.member = m
	case s.outsider():
		s.dying = err
		s.crash(false)
	case s.full && errors.Is(err, vfs.ErrNoSpace) || s.hurt:
		s.crash(false)
		s.startLater()
	default:
		w.Failf("%s does not start: %v", s.name, err)
	}
}

// startLater starts the process after a while, unless it runs by then.
func (s *server) startLater() {
	s.w.After(s.w.upTo(time.Second), func() {
		if slices.Contains(s.w.servers, s) {
			s.start()
		}
	})
}

// stop ends the process after the present step.
func (s *server) stop(why error) {
	if s.dying == nil {
		s.dying = fmt.Errorf("the process ends: %w", why)
		if s.full && cannotCreate.MatchString(s.dying.Error()) { // a server without a log needs room for one
			s.hurt = true
		}
		if s.restored && strings.Contains(s.dying.Error(), "data directory") { // its life is not the latest one: the supervisor starts it again
			s.hurt = true
			s.w.sometimes("old copy refused")
		}
		if !s.mayEnd && !s.hurt {
			s.w.Failf("%s: %v", s.name, s.dying)
		}
		if s.outsider() {
			s.w.sometimes("copy refused")
		}
		if life := s.lives; s.hurt || s.outsider() {
			s.w.After(0, func() {
				if s.lives == life {
					s.w.Tracef("%s: %v", s.name, s.dying)
					s.crash(false)
					s.startLater()
				}
			})
		}
	}
}

// crash ends the process like kill -9, or like a power cut.
func (s *server) crash(power bool) {
	if !s.up {
		return
	}
	w := s.w
	w.Tracef("%s crashes; power cut: %v", s.name, power)
	s.up = false
	w.lastDeath = w.Elapsed()
	s.host.Crash()
	if power {
		s.kernel++
		s.disk.PowerCut()
		w.sometimes("power cut")
	} else {
		s.disk.Kill()
		w.sometimes("killed")
	}
	for _, l := range s.lines {
		l.lost()
	}
	s.lines = nil
	notice := time.Duration(0)
	if power {
		notice = w.upTo(cutTime)
	}
	w.net.disconnect(s, notice)
	w.checkPremise()
}

// cannotCreate matches the errors of a startup that cannot create its first files.
var cannotCreate = regexp.MustCompile(`cannot create the (cluster|write-ahead log)|cannot be created`)

// logs is the handler for the log of a server. It counts the messages as labels, and writes them to the trace.
type logs struct{ s *server }

func (l logs) Enabled(_ context.Context, level slog.Level) bool { return level >= slog.LevelInfo }
func (l logs) WithAttrs([]slog.Attr) slog.Handler               { return l }
func (l logs) WithGroup(string) slog.Handler                    { return l }

func (l logs) Handle(_ context.Context, r slog.Record) error {
	l.s.w.sometimes("log: " + r.Message)
	l.s.checkAlarm(&r)
	l.s.noteRemoval(r.Message)
	l.s.noteVerdict(&r)
	l.s.noteCompressedLoad(r.Message)
	if strings.Contains(r.Message, "set aside") && l.s.w.labels[setBackFault] == 0 && !l.s.outsider() {
		l.s.w.Failf("cluster:I21: no disk was set back, but %s logs: %s", l.s.name, r.Message)
	}
	if l.s.w.emptied == "" && !l.s.outsider() && strings.Contains(r.Message, "lost the majority") {
		l.s.w.emptied = l.s.name + " logs: " + r.Message
	}
	if l.s.w.Tracing() {
		text := ""
		r.Attrs(func(a slog.Attr) bool {
			text += " " + a.String()
			return true
		})
		l.s.w.Tracef("%s logs: %s%s", l.s.name, r.Message, text)
	}
	return nil
}

func sortedIDs[T any](of map[raft.NodeID]T) []raft.NodeID {
	return slices.SortedFunc(maps.Keys(of), func(a, b raft.NodeID) int { return strings.Compare(string(a[:]), string(b[:])) })
}
