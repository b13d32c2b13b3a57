package netio

import (
	"crypto/tls"
	"io"
	"net"
	"syscall"
	"testing"

	"duva/cluster/internal/tests/certtest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// sealedPair returns both ends of a TLS connection. The server's end is in the state in which a loop serves it, and awaits returns when it has input.
func sealedPair(t *testing.T) (client *tls.Conn, server *member, awaits func()) {
	l := must(net.Listen("tcp", "127.0.0.1:0"))
	defer l.Close()
	authority := certtest.NewSigner("test")
	dialled := make(chan *tls.Conn)
	go func() { dialled <- must(tls.Dial("tcp", l.Addr().String(), authority.Client())) }()
	socket := must(l.Accept())
	certificate := must(tls.X509KeyPair(authority.Issue("server")))
	sealed := tls.Server(tlsTransport(socket), &tls.Config{Certificates: []tls.Certificate{certificate}})
	require.NoError(t, sealed.Handshake())
	client, server = <-dialled, &member{sealed: sealed, records: sealed.NetConn().(*tlsRecords)}
	raw := must(socket.(*net.TCPConn).SyscallConn())
	server.records.fd = duplicate(raw)
	t.Cleanup(func() { _, _, _ = client.Close(), socket.Close(), syscall.Close(server.records.fd) })
	return client, server, func() {
		require.NoError(t, raw.Read(func(fd uintptr) bool {
			_, _, err := syscall.Recvfrom(int(fd), make([]byte, 1), syscall.MSG_PEEK)
			return err == nil
		}))
	}
}

func TestALoopReadsTLSInputThatArrivesBehindBufferedText(t *testing.T) {
	client, server, awaits := sealedPair(t)
	read := func(room int) (text string, more bool) {
		buffer := make([]byte, room)
		n, more, err := server.read(buffer)
		require.NoError(t, err)
		return string(buffer[:n]), more
	}
	must(client.Write([]byte("first")))
	awaits()
	text, more := read(2)
	require.Equal(t, "fi", text)
	require.True(t, more)

	must(client.Write([]byte("second")))
	awaits()
	text, more = read(100)
	assert.Equal(t, "rstsecond", text, "the kernel does not report that input again")
	assert.False(t, more)
}

func TestALoopNoticesTheEndBehindAPartOfARecord(t *testing.T) {
	client, server, awaits := sealedPair(t)
	must(client.NetConn().Write([]byte{23, 3, 3}))
	require.NoError(t, client.NetConn().(*net.TCPConn).CloseWrite())
	awaits()
	for !hungUp(uintptr(server.records.fd)) {
	}
	_, _, err := server.read(make([]byte, 100))
	assert.Equal(t, io.EOF, err)
}
