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

// Package net/http keeps a connection as long as it has requests, so an origin would never notice that the name of its
// service has a new address. The origin therefore looks the name up regularly. If an address in use has left the
// answer, it replaces all connections at once, so that a load does not ask the old server after a write to the new one.
// While the name cannot be resolved, the connections stay.
const (
	lookupPeriod = 15 * time.Second
	maxAge       = 10 * time.Minute // older connections are replaced in any case, since a proxy may hide the address
)

// network opens connections and resolves names. Tests replace it.
type network struct {
	dial   func(ctx context.Context, network, address string) (net.Conn, error)
	lookup func(ctx context.Context, network, host string) ([]netip.Addr, error)
}

// connections are the connections of an origin between two replacements.
type connections struct {
	http.Transport
	began time.Time

	mu      sync.Mutex
	reached []endpoint // each one once; only answers of DNS within maxAge add to them
}

// endpoint is an address to which a name has led.
type endpoint struct {
	host    string
	address netip.Addr
}

func (o *webOrigin) newConnections(now time.Time) *connections {
	c := &connections{began: now}
	// Without an http.Client there are no redirects. They may lead anywhere, for example to a page for people to log in.
	c.Transport = http.Transport{
		MaxConnsPerHost: o.settings.Connections, MaxIdleConnsPerHost: o.settings.Connections, IdleConnTimeout: time.Minute,
		MaxResponseHeaderBytes: 64 << 10, DisableCompression: true,
		Protocols: new(http.Protocols), Proxy: http.ProxyFromEnvironment,
	}
	c.Protocols.SetHTTP1(true) // without HTTP/2 the number of connections limits the number of requests
	c.DialContext = func(ctx context.Context, network, address string) (net.Conn, error) {
		nc, err := o.network.dial(ctx, network, address)
		if err == nil {
			c.note(address, nc.RemoteAddr())
		}
		return nc, err
	}
	return c
}

// note records that a connection to host:port has reached an address.
func (c *connections) note(dialed string, remote net.Addr) {
	host, _, _ := net.SplitHostPort(dialed)
	at, _ := netip.ParseAddrPort(remote.String())
	e := endpoint{host, normalize(at.Addr())}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.reached = sliceutil.AppendNew(c.reached, e)
}

// plain returns the form in which addresses are compared.
func normalize(a netip.Addr) netip.Addr { return a.Unmap().WithZone("") }

// watch reviews the connections until the origin is closed.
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

// review replaces the connections if they are too old or their service has moved. Requests under way continue, and
// their connections are closed afterwards.
func (o *webOrigin) review(now time.Time) {
	old := o.connections.Load()
	if now.Sub(old.began) >= maxAge || o.hasMoved(old) {
		o.connections.Store(o.newConnections(now))
		old.CloseIdleConnections()
	}
}

// hasMoved reports whether a name no longer has an address that the connections have reached.
func (o *webOrigin) hasMoved(c *connections) bool {
	c.mu.Lock()
	reached := slices.Clone(c.reached)
	c.mu.Unlock()
	ctx, cancel := context.WithTimeout(o.open, lookupPeriod)
	defer cancel()
	return slices.ContainsFunc(reached, func(e endpoint) bool {
		addresses, err := o.network.lookup(ctx, "ip", e.host)
		return err == nil && !slices.ContainsFunc(addresses, func(a netip.Addr) bool { return normalize(a) == e.address })
	})
}

// roundTrip sends a request as soon as fewer than the line's connections are in use. It counts them itself, because
// replaced connections may still have requests. The caller passes the reply to finish.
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

// finish ends the use of a reply and its connection.
func (o *webOrigin) finish(reply *http.Response) {
	_ = reply.Body.Close()
	<-o.inUse
}
