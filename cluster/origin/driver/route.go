package driver

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"duva/cluster/netio/outbound"
	"duva/cluster/origin"
)

// A barrier (see Feed) succeeds only after a recent probe of the server's address. The probe may have begun at most
// this long before the barrier, for Sync and CatchUp respectively.
const (
	syncWindow    = 2 * minProbePause
	catchUpWindow = 2 * maxProbePause
)

var errWrongServer = errors.New("a connection has reached another server than the followed one")

// Located is a Conn that can identify the server it is connected to.
type Located interface {
	// Server returns an identifier that differs between a primary and its standbys, and between databases.
	Server() string
}

// serverOf returns c's server, or "" if c is not Located.
func serverOf(c Conn) string {
	if located, ok := c.(Located); ok {
		return located.Server()
	}
	return ""
}

// Primary describes the server behind a Source. Its functions are safe for concurrent use.
type Primary struct {
	Server string // see Located

	// HasStandby reports whether the connection leads to one of the server's standbys, on which the origin's loads wait
	// until reported changes have been replayed. It may be nil.
	HasStandby func(*Origin, Conn) bool

	// TooManyConns reports whether a Dialer's error means that the server has reached its connection limit.
	TooManyConns func(error) bool

	// Demoted is set by Source.Mark if the server has been made read-only. Another server may have just taken over, so
	// each Sync then waits for a fresh probe.
	Demoted atomic.Bool
}

// checkConn returns an error unless o's loads on c would see the server's changes.
func (p *Primary) checkConn(o *Origin, c Conn) error {
	if serverOf(c) == p.Server || p.HasStandby != nil && p.HasStandby(o, c) {
		return nil
	}
	return fmt.Errorf("%w (%s instead of %s): unless a switchover is in progress, let each URL lead to the primary",
		errWrongServer, serverOf(c), p.Server)
}

// Examine returns an error unless o's loads on a new connection would see the server's changes.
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

// route wraps a Source, and checks that loads reach the same server. After a switchover, open connections stay with the
// former primary, so only new connections reveal that an address has moved.
//
//   - If the feed's address leads elsewhere, the relay ends, and the feed follows the new server.
//   - If an origin's own address or one of its pooled connections leads elsewhere, the origin gets a Status.Err. When
//     that clears, all its keys are invalidated.
//   - If an address is unreachable, only the barriers fail.
type route struct {
	Source
	primary *Primary
	prober  *prober // probes the feed's address
	origins map[*Origin]*routedOrigin
}

type routedOrigin struct {
	prober *prober               // probes the origin's address
	stray  atomic.Pointer[error] // set if the pool has used another server since the last inspection

	// Results of the last inspection.
	version     uint64
	wrongServer bool
}

// RelayFrom is like Relay, but only runs while the feed's address leads to primary; see route.
func (f *Feed) RelayFrom(primary *Primary, source Source) error {
	ctx, cancel := context.WithCancelCause(f.running)
	defer cancel(origin.ErrUnfollowed)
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
	f.Lost(err) // report it now, because closing the connections may take a while
	return err
}

// Inspect implements Source. It also replaces pooled connections that may lead to another server, or whose statements
// were prepared before a migration.
func (r *route) Inspect(o *Origin) (Status, error) {
	if err := r.prober.checkServer(); err != nil {
		o.feed.replaceConnections()
		return Status{}, err
	}
	status, err := r.Source.Inspect(o)
	routed := r.origins[o]
	routeErr, stray := routed.prober.checkServer(), routed.stray.Swap(nil)
	if routeErr == nil && (routed.wrongServer || stray != nil) ||
		routed.version != 0 && routed.version != status.Version {
		o.ReplaceConnections()
	}
	routed.version, routed.wrongServer = status.Version, routeErr != nil
	if stray != nil {
		routeErr = cmp.Or(routeErr, *stray)
	}
	status.Err = cmp.Or(status.Err, routeErr)
	return status, err
}

// noteUse is called before c serves the origin, and records whether c leads to the wrong server.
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

// afterProbes wraps the callback of a barrier that starts now, so that it also requires recent successful probes of the
// feed's and the origin's addresses.
func (r *route) afterProbes(o *Origin, exact bool, done func(error)) func(error) {
	began, window, own := time.Now(), catchUpWindow, r.origins[o].prober
	if exact { // probe concurrently with this barrier, for the benefit of the next ones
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
