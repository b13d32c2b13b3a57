//go:build !linux

package netio

import (
	"crypto/tls"
	"net"
	"syscall"

	"duva/cluster/peer"
)

// member is empty: on this system each client has a goroutine.
type member struct{ never, joins, left bool }

func (*member) hungUp() bool { panic("netio: no loops on this system") }

type loops struct{}

func (*loops) prepare(*Server) {}
func (*loops) stop()           {}

func (c *conn) mayJoin() bool { return false }
func (c *conn) calmed() bool  { return false }
func (c *conn) join() bool    { panic("netio: no loops on this system") }

func (*incoming) mayVisit(*peer.Input) bool                { return false }
func (*incoming) visit(syscall.RawConn, *peer.Input) error { panic("netio: no loops on this system") }

func tlsTransport(socket net.Conn) net.Conn { return socket }
func socketOf(nc net.Conn) net.Conn         { return nc }

// watchRecordBuffer reports the usual size of that buffer, because nothing observes it here.
func watchRecordBuffer(_ *tls.Conn, report func(bytes int)) { report(usualRecordBuffer) }

func (s *Server) starter(net.Listener) func(net.Conn) { return s.start }
