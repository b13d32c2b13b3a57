package web

import (
	"context"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"sync"
	"time"

	"duva/cluster/internal/sliceutil"
)

// net/http reuses a connection for as long as it has requests, so an origin would never notice that its host name has a
// new address. We therefore resolve the name periodically. If an address in use is no longer listed, we replace all
// connections at once. Until that lookup, requests may reach either server, so a load from the old one may miss a write
// to the new one. If the name can't be resolved, the connections are kept.
const (
	lookupPeriod = 15 * time.Second
	// maxAge is when connections are replaced even if the name resolves as before, since a proxy may hide the address.
	maxAge = 10 * time.Minute
)

// network opens connections and resolves names. Tests replace it.
type network struct {
	dial   func(ctx context.Context, network, address string) (net.Conn, error)
	lookup func(ctx context.Context, network, host string) ([]netip.Addr, error)
}

// connections is one generation of an origin's connections. review replaces it as a whole.
type connections struct {
	http.Transport
	began time.Time

	mu      sync.Mutex
	reached []endpoint // the distinct endpoints dialed; it stays small because a generation ends at maxAge
}

// endpoint is a host name and an address that it resolved to.
type endpoint struct {
	host    string
	address netip.Addr
}

func (o *webOrigin) newConnections(now time.Time) *connections {
	c := &connections{began: now}
	// We use no http.Client, so redirects are not followed. They could lead anywhere, such as to a login page.
	c.Transport = http.Transport{
		MaxConnsPerHost: o.settings.Connections, MaxIdleConnsPerHost: o.settings.Connections,
		IdleConnTimeout:        time.Minute,
		MaxResponseHeaderBytes: 64 << 10, DisableCompression: true,
		Protocols: new(http.Protocols), Proxy: http.ProxyFromEnvironment,
	}
	c.Protocols.SetHTTP1(true) // without HTTP/2, the connection limit also limits concurrent requests
	c.DialContext = func(ctx context.Context, network, address string) (net.Conn, error) {
		nc, err := o.network.dial(ctx, network, address)
		if err == nil {
			c.note(address, nc.RemoteAddr())
		}
		return nc, err
	}
	return c
}

// note records that a connection to dialed (host:port) reached remote.
func (c *connections) note(dialed string, remote net.Addr) {
	host, _, _ := net.SplitHostPort(dialed)
	at, _ := netip.ParseAddrPort(remote.String())
	e := endpoint{host, normalize(at.Addr())}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.reached = sliceutil.AppendNew(c.reached, e)
}

// normalize returns the form in which addresses are compared.
func normalize(a netip.Addr) netip.Addr { return a.Unmap().WithZone("") }

// watch calls review periodically until the origin is closed.
func (o *webOrigin) watch() {
	ticker := time.NewTicker(lookupPeriod)
	defer ticker.Stop()
	for {
		select {
		case now := <-ticker.C:
			o.review(now)
		case <-o.open.Done():
			return
		}
	}
}

// review replaces the connections if they are too old or the service has moved. Requests in flight continue, and their
// connections are closed afterwards.
func (o *webOrigin) review(now time.Time) {
	old := o.connections.Load()
	if now.Sub(old.began) >= maxAge || o.hasMoved(old) {
		o.connections.Store(o.newConnections(now))
		old.CloseIdleConnections()
	}
}

// hasMoved reports whether a host no longer resolves to an address that c has connected to.
func (o *webOrigin) hasMoved(c *connections) bool {
	c.mu.Lock()
	reached := slices.Clone(c.reached)
	c.mu.Unlock()
	ctx, cancel := context.WithTimeout(o.open, lookupPeriod)
	defer cancel()
	return slices.ContainsFunc(reached, func(e endpoint) bool {
		addresses, err := o.network.lookup(ctx, "ip", e.host)
		return err == nil &&
			!slices.ContainsFunc(addresses, func(a netip.Addr) bool { return normalize(a) == e.address })
	})
}

// roundTrip sends a request once fewer than settings.Connections are in flight. It can't leave that limit to the
// transport, because replaced transports may still have requests. The caller must pass the reply to finish.
func (o *webOrigin) roundTrip(request *http.Request) (*http.Response, error) {
	select {
	case o.inUse <- struct{}{}:
	case <-request.Context().Done():
		return nil, request.Context().Err()
	}
	reply, err := o.connections.Load().RoundTrip(request)
	if err != nil {
		<-o.inUse
	}
	return reply, err
}

// finish closes a reply, and frees its slot in o.inUse.
func (o *webOrigin) finish(reply *http.Response) {
	_ = reply.Body.Close()
	<-o.inUse
}
