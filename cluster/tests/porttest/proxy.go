package porttest

import (
	"context"
	"io"
	"net"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"
)

// Proxy is a fixed address that forwards to one server at a time, like a DNS name that can be repointed.
type Proxy struct {
	Address string

	target atomic.Pointer[string]
}

// NewProxy starts a Proxy, which stops when the test ends.
func NewProxy(t testing.TB, target string) *Proxy {
	listener, err := net.Listen("tcp", Address(0))
	require.NoError(t, err)
	ctx, end := context.WithCancel(context.Background())
	t.Cleanup(end)
	context.AfterFunc(ctx, func() { listener.Close() })

	p := &Proxy{Address: listener.Addr().String()}
	p.Switch(target)
	go func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			go forward(ctx, client.(*net.TCPConn), *p.target.Load())
		}
	}()
	return p
}

// Switch sends new connections to another server. Existing connections are unaffected.
func (p *Proxy) Switch(target string) { p.target.Store(&target) }

// forward copies bytes in both directions until the server has closed its side.
func forward(ctx context.Context, client *net.TCPConn, target string) {
	defer client.Close()
	server, err := net.Dial("tcp", target)
	if err != nil {
		return
	}
	defer server.Close()
	defer context.AfterFunc(ctx, func() { server.Close() })()
	go func() {
		_, _ = io.Copy(server, client) // on failure, each side just sees its connection close
		_ = server.(*net.TCPConn).CloseWrite()
	}()
	_, _ = io.Copy(client, server)
}
