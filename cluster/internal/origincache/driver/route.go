package driver

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"duva/cluster/internal/origincache/freshness"
	"duva/cluster/internal/outbound"
)

// A barrier relies on a probe that began at most so long before it.
const (
	syncWindow    = 2 * leastProbePause
	catchUpWindow = 2 * mostProbePause
)

var errAstray = errors.New("a connection has reached another server than the followed one")

// Located is a Conn that knows where it leads.
type Located interface {
	// Server returns a text that differs between a primary and its standbys, and between databases.
	Server() string
}

// serverOf returns the result of Located, or "".
func serverOf(c Conn) string {
	if located, ok := c.(Located); ok {
		return located.Server()
	}
	return ""
}

// Primary describes the server of a Source. Any goroutine may call its functions.
type Primary struct {
	Server string // see Located

	// HasStandby reports whether a connection leads to a standby of the server, at which the loads of a line wait for
	// reported changes. It may be nil.
	HasStandby func(*Line, Conn) bool

	// Crowded reports whether the error of a Dialer says that the server allows no further session.
	Crowded func(error) bool

	// Demoted is set by Source.Mark if the server refuses writes. Another one may have taken its place just now, so
	// each Sync waits for a new probe.
	Demoted atomic.Bool
}

// admit returns an error unless the loads of a line on a connection see the changes of the server.
func (p *Primary) admit(l *Line, c Conn) error {
	if serverOf(c) == p.Server || p.HasStandby != nil && p.HasStandby(l, c) {
		return nil
	}
	return fmt.Errorf("%w (%s instead of %s): unless a switchover is in progress, let each URL lead to the primary",
		errAstray, serverOf(c), p.Server)
}

// Examine returns an error unless a new connection for the loads of a line sees the changes of the server.
func (p *Primary) Examine(l *Line) error { return p.probe(l, l.dial) }

func (p *Primary) probe(l *Line, dial Dialer) error {
	c, err := dial()
	if err != nil && p.Crowded(err) && l.makeRoom() {
		c, err = dial()
	}
	if err != nil {
		return fmt.Errorf("open a connection to check that the URL leads to the followed server: %w", err)
	}
	defer c.Close()
	return p.admit(l, c)
}

// route is a Source that also checks that loads come from its server. Open connections stay with a former primary
// when its address passes to another one, so only new connections can tell.
//
//   - If the feed's address leads elsewhere, the relay ends, and the feed follows the new server.
//   - If a line's own address does, or a connection of its pool, the line has a fault. Its end outdates all keys.
//   - If an address leads nowhere, only the barriers fail.
type route struct {
	Source
	primary *Primary
	prober  *prober // of the feed's address
	lines   map[*Line]*routedLine
}

type routedLine struct {
	prober *prober               // of the line's address
	stray  atomic.Pointer[error] // set if the pool has used another server since the last inspection

	// The following have the results of the last inspection.
	version uint64
	astray  bool
}

// RelayFrom is Relay for as long as the addresses of the feed lead to the server of the source.
func (f *Feed) RelayFrom(primary *Primary, source Source) error {
	ctx, cancel := context.WithCancelCause(f.running)
	defer cancel(freshness.ErrUnfollowed)
	probers := map[string]*prober{}
	proberOf := func(url string, l *Line, dial Dialer) *prober {
		if probers[url] == nil {
			probers[url] = startProber(ctx, func() error { return primary.probe(l, dial) })
		}
		return probers[url]
	}
	r := &route{Source: source, primary: primary, lines: map[*Line]*routedLine{}}
	r.prober = proberOf(followURL(&f.Lines[0].Settings), f.Lines[0], f.dial)
	for _, l := range f.Lines {
		r.lines[l] = &routedLine{prober: proberOf(l.Settings.URL, l, l.dial)}
	}
	f.route.Store(r)
	err := f.Relay(r)
	f.Lost(err) // now, because closing the connections may take a while
	return err
}

// Inspect implements Source. It replaces the connections of a pool that may lead to another server, or whose
// statements were prepared before a migration.
func (r *route) Inspect(l *Line) (Status, error) {
	if err := r.prober.fault(); err != nil {
		l.feed.replaceConnections()
		return Status{}, err
	}
	status, err := r.Source.Inspect(l)
	line := r.lines[l]
	fault, stray := line.prober.fault(), line.stray.Swap(nil)
	if fault == nil && (line.astray || stray != nil) || line.version != 0 && line.version != status.Version {
		l.ReplaceConnections()
	}
	line.version, line.astray = status.Version, fault != nil
	if stray != nil {
		fault = cmp.Or(fault, *stray)
	}
	status.Fault = cmp.Or(status.Fault, fault)
	return status, err
}

// noteUse records that a connection is about to serve the line.
func (l *Line) noteUse(c Conn) {
	r := l.feed.route.Load()
	if r == nil {
		return
	}
	if err := r.primary.admit(l, c); err != nil {
		r.lines[l].stray.Store(new(err))
		outbound.Signal(r.lines[l].prober.wake)
	}
}

// confirmed returns the callback for a barrier that begins now. It calls done once recent probes have succeeded.
func (r *route) confirmed(l *Line, exact bool, done func(error)) func(error) {
	began, window, own := time.Now(), catchUpWindow, r.lines[l].prober
	if exact { // the probes run beside the barrier, and serve the next ones
		window = syncWindow
		outbound.Signal(r.prober.wake)
		outbound.Signal(own.wake)
	}
	await := func(p *prober, next func(error)) func(error) {
		return func(err error) {
			switch {
			case err != nil:
				done(err)
			case exact && r.primary.Demoted.Load():
				p.await(began, next)
			default:
				p.await(began.Add(-window), next)
			}
		}
	}
	return await(r.prober, await(own, done))
}
