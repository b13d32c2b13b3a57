package nodetest

import (
	"fmt"
	"log/slog"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"duva/actor"
	"duva/actor/sim"
	"duva/cluster/internal/bufpool"
	"duva/cluster/node"
	"duva/cluster/origin"
	"duva/cluster/session"
	"duva/config"
	"duva/persist/vfs"
	"duva/resp"
)

// traceLines is the number of lines that a trace keeps. Older lines are dropped.
const traceLines = 20_000

// World is a simulated machine with one node, and the network between the node and its clients. The seed determines
// every random choice.
type World struct {
	*sim.World
	Node   *node.Node
	Config *config.Config
	Rand   *rand.Rand // random numbers from the world's seed

	Origin    *Origin     // the database behind the node; nil: the settings have no origin
	Disk      *vfs.Sim    // the disk of the node
	LoadError error       // the error of the last start, if the node could not load its dump
	Shutdowns int         // how often the node has asked the process to stop
	Panics    []sim.Panic // panics of actors; see Options.Crashes

	options   Options
	host      *sim.Node
	loop      *loop // of the node's connections; nil: each has its own lane
	loaded    bool
	conns     int             // number of connections so far
	pipelines int             // number of pipelines so far
	noDelays  bool            // see Plan.NoDelays
	paused    bool            // peers send no commands; see Copies
	known     map[string]bool // scripts that the node has; nil: peers send no scripts
	fault     string
	sentHash  uint64 // hash of all bytes that the node has sent
	tracing   bool
	trace     []string
	replies   session.Sizes
}

func newWorld(seed uint64, o Options) *World {
	bufpool.Scrub()
	w := &World{World: sim.New(seed), Disk: vfs.NewSim(nil, vfs.Faults{}, vfs.Seeded(seed)), options: o}
	w.Rand = rand.New(w.World)
	w.replies = drawSizes(seed)
	w.World.OnPanic = func(p sim.Panic) {
		w.Panics = append(w.Panics, p)
		if !o.Crashes {
			w.Failf("%v", p)
		}
	}
	w.World.Observe = func(e sim.Event) {
		if w.tracing {
			w.Tracef("%s %s", e.Kind, e.Name)
		}
	}
	settings := o.Settings
	if o.SettingsOf != nil {
		settings = append(slices.Clone(settings), o.SettingsOf(seed)...)
	}
	cfg, err := config.Load(settings, nil, nil)
	if err != nil {
		panic("nodetest: settings: " + err.Error())
	}
	w.Config = cfg
	if o.Bare {
		return w
	}
	w.host = w.World.Node("node")
	w.host.Interrupt = w.interrupt
	w.start(w.host.System())
	return w
}

// drawSizes returns small sizes for two of three worlds. Their replies are divided everywhere: in the middle of a value,
// between a header and its elements, within a pipeline.
func drawSizes(seed uint64) session.Sizes {
	r := rand.New(rand.NewPCG(seed, 0))
	if r.IntN(3) == 0 {
		return session.Sizes{}
	}
	size := func() int { return 16 + r.IntN(1<<r.IntN(12)) }
	return session.Sizes{Emit: size(), Bounds: &resp.Bounds{Piece: size()}}
}

// interrupt returns how many steps of the node interrupt the present one. How often that happens depends on the seed: never
// in a quarter of the worlds.
func (w *World) interrupt() int {
	if odds := []int{0, 100, 20, 4}[w.Seed()%4]; odds == 0 || !w.oneIn(odds) {
		return 0
	}
	return 1 + w.Rand.IntN(5)
}

// start starts a node and waits until it has loaded its dump.
func (w *World) start(sys *actor.System) {
	w.loaded, w.LoadError = false, nil
	ports := node.Ports{
		Logger:   slog.New(slog.DiscardHandler),
		Shutdown: func() { w.Shutdowns++ },
		Disk:     w.Disk,
		Loaded:   func(err error) { w.loaded, w.LoadError = true, err },
		Cores:    w.options.Cores,
		Replies:  w.replies,
	}
	if ports.Cores == 0 {
		ports.Cores = 1 + w.Rand.IntN(4)
	}
	if lines := len(w.Config.Origins); lines > 0 {
		if w.Origin == nil {
			w.Origin = newOrigin(w)
		}
		ports.Origins = slices.Repeat([]origin.Origin{w.Origin}, lines)
	}
	start := w.options.Node
	if start == nil {
		start = node.New
	}
	w.Node = start(sys, w.Config, ports)
	clear(w.known)
	w.loop = newLoop(w)
	w.Await("the node is started", time.Minute, func() bool { return w.loaded })
}

// Crash stops the node like kill -9.
func (w *World) Crash() {
	w.host.Crash()
	w.Disk.Kill()
}

// PowerCut stops the node like a power failure: the disk loses a random part of the data that was not synced.
func (w *World) PowerCut() {
	w.host.Crash()
	w.Disk.PowerCut()
}

// Restart starts a new node on the same disk. It kills the old one if it still runs. All connections are closed.
func (w *World) Restart() {
	w.Crash()
	w.start(w.host.Restart())
}

// checkSums fails the run if a total that the node keeps, such as the memory in use, differs from a fresh count.
func (w *World) checkSums() {
	if w.Failed() || len(w.Panics) > 0 || w.host.System().Stopped() {
		return
	}
	w.paused = true
	w.RunFor(2 * time.Second) // the node updates some totals once a second
	err := w.Node.Audit()
	if err != nil { // the log may have deleted an expired key since the last sweep, which publishes the memory in use
		w.RunFor(1100 * time.Millisecond)
		err = w.Node.Audit()
	}
	if err != nil {
		w.Failf("%v", err)
	}
}

// checkFiles fails the run if an idle node keeps a file open, except those of its log. A dump that is being written or read
// may end first.
func (w *World) checkFiles() {
	open := func() []string {
		return slices.DeleteFunc(w.Disk.Handles(), func(name string) bool { return name == "super" || strings.HasPrefix(name, "log/") })
	}
	if !w.RunUntil(func() bool { return len(open()) == 0 }, time.Hour) {
		w.Failf("the idle node keeps files open: %q", open())
	}
}

// Millis returns the virtual time in milliseconds since the epoch, as the node sees it.
func (w *World) Millis() int64 { return w.Now().UnixMilli() }

// Failf marks the run as failed. Only the first failure is reported, because later ones may be its consequences.
func (w *World) Failf(format string, args ...any) {
	if w.fault == "" {
		w.fault = fmt.Sprintf(format, args...)
		w.Tracef("FAILED: %s", w.fault)
	}
}

// Failed reports whether the run has failed.
func (w *World) Failed() bool { return w.fault != "" }

// Fault returns the reason of the failure, or "" if the run has not failed.
func (w *World) Fault() string { return w.fault }

// Await runs the world until done returns true. It fails the run if that takes more than limit of virtual time.
func (w *World) Await(what string, limit time.Duration, done func() bool) bool {
	ok := w.RunUntil(func() bool { return w.Failed() || done() }, limit)
	if !ok {
		w.Failf("%s: not within %v", what, limit)
	}
	return !w.Failed()
}

// Digest identifies the run: it is a hash of all steps and of all bytes that the node sent.
func (w *World) Digest() uint64 { return w.TraceHash() ^ w.sentHash }

// hashSent adds bytes that the node has sent to the digest.
func (w *World) hashSent(b []byte) {
	for _, c := range b {
		w.sentHash = (w.sentHash ^ uint64(c)) * 0x100000001b3 // FNV-1a
	}
}

// Tracef adds a line to the trace, if the world keeps one.
func (w *World) Tracef(format string, args ...any) {
	if !w.tracing {
		return
	}
	if len(w.trace) == 2*traceLines {
		w.trace = append(w.trace[:0], w.trace[traceLines:]...)
	}
	w.trace = append(w.trace, fmt.Sprintf("%12v  %s", w.Elapsed(), fmt.Sprintf(format, args...)))
}

// Trace returns the last lines of the trace.
func (w *World) Trace() string {
	return strings.Join(w.trace[max(0, len(w.trace)-traceLines):], "\n")
}

// oneIn returns true with probability 1/n.
func (w *World) oneIn(n int) bool { return w.Rand.IntN(n) == 0 }

// upTo draws a duration between 0 and d, both included.
func (w *World) upTo(d time.Duration) time.Duration {
	return time.Duration(w.Rand.Int64N(int64(d) + 1)).Truncate(100 * time.Microsecond)
}

// pick returns a random element.
func pick[T any](w *World, some ...T) T { return some[w.Rand.IntN(len(some))] }

// Tracing reports whether the world keeps a trace.
func (w *World) Tracing() bool { return w.tracing }

// OneIn returns true with probability 1/n.
func (w *World) OneIn(n int) bool { return w.Rand.IntN(n) == 0 }

// UpTo draws a duration between 0 and d, both included.
func (w *World) UpTo(d time.Duration) time.Duration { return w.upTo(d) }

// Delay holds back the messages from one actor of the node to another, until release is called.
func (w *World) Delay(from, to string) (release func()) { return w.host.Delay(from, to) }
