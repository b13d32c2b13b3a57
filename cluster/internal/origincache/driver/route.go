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
	syncWindow    = 2 * minProbePause
	catchUpWindow = 2 * maxProbePause
)

var errWrongServer = errors.New("a connection has reached another server than the followed one")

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
	HasStandby func(*Origin, Conn) bool

	// Crowded reports whether the error of a Dialer says that the server allows no further session.
	TooManyConns func(error) bool

	// Demoted is set by Source.Mark if the server refuses writes. Another one may have taken its place just now, so
	// each Sync waits for a new probe.
	Demoted atomic.Bool
}

// admit returns an error unless the loads of a line on a connection see the changes of the server.
func (p *Primary) checkConn(o *Origin, c Conn) error {
	if serverOf(c) == p.Server || p.HasStandby != nil && p.HasStandby(o, c) {
		return nil
	}
	return fmt.Errorf("%w (%s instead of %s): unless a switchover is in progress, let each URL lead to the primary",
		errWrongServer, serverOf(c), p.Server)
}

// Examine returns an error unless a new connection for the loads of a line sees the changes of the server.
func (p *Primary) Examine(o *Origin) error { return p.probe(o, o.dial) }

func (p *Primary) probe(o *Origin, dial Dialer) error {
	c, err := dial()
	if err != nil && p.TooManyConns(err) && o.makeRoom() {
		c, err = dial()
	}
	if err != nil {
		return fmt.Errorf("open a connection to check that the URL leads to the followed server: %w", err)
	}
	defer c.Close()
	return p.checkConn(o, c)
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
	origins map[*Origin]*routedOrigin
}

type routedOrigin struct {
	prober *prober               // of the line's address
	stray  atomic.Pointer[error] // set if the pool has used another server since the last inspection

	// The following have the results of the last inspection.
	version     uint64
	wrongServer bool
}

// RelayFrom is Relay for as long as the addresses of the feed lead to the server of the source.
func (f *Feed) RelayFrom(primary *Primary, source Source) error {
	ctx, cancel := context.WithCancelCause(f.running)
	defer cancel(freshness.ErrUnfollowed)
	probers := map[string]*prober{}
	proberOf := func(url string, o *Origin, dial Dialer) *prober {
		if probers[url] == nil {
			probers[url] = startProber(ctx, func() error { return primary.probe(o, dial) })
		}
		return probers[url]
	}
	r := &route{Source: source, primary: primary, origins: map[*Origin]*routedOrigin{}}
	r.prober = proberOf(followURL(&f.Origins[0].Settings), f.Origins[0], f.dial)
	for _, o := range f.Origins {
		r.origins[o] = &routedOrigin{prober: proberOf(o.Settings.URL, o, o.dial)}
	}
	f.route.Store(r)
	err := f.Relay(r)
	f.Lost(err) // now, because closing the connections may take a while
	return err
}

// Inspect implements Source. It replaces the connections of a pool that may lead to another server, or whose
// statements were prepared before a migration.
func (r *route) Inspect(o *Origin) (Status, error) {
	if err := r.prober.checkServer(); err != nil {
		o.feed.replaceConnections()
		return Status{}, err
	}
	status, err := r.Source.Inspect(o)
	routed := r.origins[o]
	routeErr, stray := routed.prober.checkServer(), routed.stray.Swap(nil)
	if routeErr == nil && (routed.wrongServer || stray != nil) || routed.version != 0 && routed.version != status.Version {
		o.ReplaceConnections()
	}
	routed.version, routed.wrongServer = status.Version, routeErr != nil
	if stray != nil {
		routeErr = cmp.Or(routeErr, *stray)
	}
	status.Err = cmp.Or(status.Err, routeErr)
	return status, err
}

// noteUse records that a connection is about to serve the line.
func (o *Origin) noteUse(c Conn) {
	r := o.feed.route.Load()
	if r == nil {
		return
	}
	if err := r.primary.checkConn(o, c); err != nil {
		r.origins[o].stray.Store(new(err))
		outbound.Signal(r.origins[o].prober.wake)
	}
}

// confirmed returns the callback for a barrier that begins now. It calls done once recent probes have succeeded.
func (r *route) afterProbes(o *Origin, exact bool, done func(error)) func(error) {
	began, window, own := time.Now(), catchUpWindow, r.origins[o].prober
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
