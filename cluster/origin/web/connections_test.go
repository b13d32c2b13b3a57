package web

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/origin"
	"duva/config"
)

// disguised is a connection to a local server that pretends to have another address.
type disguised struct {
	net.Conn
	remote netip.Addr
}

func (c disguised) RemoteAddr() net.Addr {
	return net.TCPAddrFromAddrPort(netip.AddrPortFrom(c.remote, 80))
}

func TestRequestsFollowTheNameOfTheService(t *testing.T) {
	blue, green := netip.MustParseAddr("192.0.2.1"), netip.MustParseAddr("192.0.2.2")
	servers, stored := map[netip.Addr]string{}, make(chan string, 1)
	for address, name := range map[netip.Addr]string{blue: "blue", green: "green"} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.Method == http.MethodPut {
				stored <- name
			}
			_, _ = io.WriteString(w, name)
		}))
		defer server.Close()
		servers[address] = server.Listener.Addr().String()
	}
	var answer atomic.Pointer[[]netip.Addr]
	var dials atomic.Int32
	cfg, err := config.Load([]string{"--origin * http://localhost/$1 connections 1 timeout 1m"}, nil, nil)
	require.NoError(t, err)
	o := open(cfg.Origins[0], network{
		dial: func(_ context.Context, network, _ string) (net.Conn, error) {
			dials.Add(1)
			address := (*answer.Load())[0]
			nc, err := net.Dial(network, servers[address])
			return disguised{nc, address}, err
		},
		lookup: func(context.Context, string, string) ([]netip.Addr, error) {
			if len(*answer.Load()) == 0 {
				return nil, errors.New("no answer")
			}
			return *answer.Load(), nil
		},
	})
	defer o.Close()

	key, now := origin.Key{Name: []byte("a"), Stars: [][]byte{[]byte("a")}}, time.Now()
	for _, tt := range []struct {
		name   string
		after  time.Duration
		answer []netip.Addr
		server string
		dials  int32
	}{
		{"the start", 0, []netip.Addr{blue}, "blue", 1},
		{"a further address", lookupPeriod, []netip.Addr{green, netip.AddrFrom16(blue.As16())}, "blue", 1},
		{"DNS fails", lookupPeriod, nil, "blue", 1},
		{"the address has left", lookupPeriod, []netip.Addr{green}, "green", 2},
		{"no change", lookupPeriod, []netip.Addr{green}, "green", 2},
		{"the connection is old", maxAge, []netip.Addr{blue, green}, "blue", 3},
	} {
		answer.Store(&tt.answer)
		now = now.Add(tt.after)
		o.review(now)
		found, err := o.load(key, time.Now().Add(time.Minute))
		require.NoError(t, err, tt.name)
		require.NoError(t, o.store(&origin.Write{Key: key, Value: []byte("v")}, "id"), tt.name)
		assert.Equal(t, []string{tt.server, tt.server}, []string{string(found.Value), <-stored}, tt.name)
		assert.Equal(t, tt.dials, dials.Load(), tt.name)
	}
}

func TestReplacedConnectionsFinishTheirRequestsAndStillCount(t *testing.T) {
	arrived, proceed := make(chan struct{}, 2), make(chan struct{})
	server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
		arrived <- struct{}{}
		<-proceed
	}))
	defer server.Close()
	cfg, err := config.Load([]string{"--origin * " + server.URL + "/$1 connections 1 timeout 1m"}, nil, nil)
	require.NoError(t, err)
	o := openHTTP(cfg.Origins[0])
	defer o.Close()
	key, first := origin.Key{Name: []byte("a"), Stars: [][]byte{[]byte("a")}}, make(chan error)
	o.Check(key, func(err error) { first <- err })
	<-arrived
	o.review(time.Now().Add(maxAge))
	_, err = o.load(key, time.Now().Add(20*time.Millisecond))
	assert.ErrorContains(t, err, "no answer")
	assert.Empty(t, arrived)
	close(proceed)
	assert.NoError(t, <-first)
}
