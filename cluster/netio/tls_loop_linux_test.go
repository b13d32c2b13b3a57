package netio

import (
	"bytes"
	"crypto/tls"
	"io"
	"net"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cluster/tests/certtest"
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

func TestLargeRequestsLeaveABufferOfOneRecord(t *testing.T) {
	client, server, _ := sealedPair(t)
	server.records.use(server.records.conn())
	text := make([]byte, 300_000)
	for i := range text {
		text[i] = byte(i % 251)
	}
	go func() { _, _ = client.Write(text) }()
	got := make([]byte, len(text))
	must(io.ReadFull(server.sealed, got))
	assert.True(t, bytes.Equal(text, got))
	assert.LessOrEqual(t, server.records.room, 32<<10, "crypto/tls doubles its buffer while the records grow")
}

func TestTheTLSOfARelayCountsWithTheUsualBuffer(t *testing.T) {
	reported := 0
	watchRecordBuffer(tls.Server(&begun{}, nil), func(bytes int) { reported = bytes })
	assert.Equal(t, usualRecordBuffer, reported)
}

func TestRecordsAreCutOnlyBehindACompleteOne(t *testing.T) {
	var stream []byte
	ends := map[int]bool{}
	for _, length := range []int{3, 0, 300, 1, 20} {
		stream = append(append(stream, 23, 3, 3, byte(length>>8), byte(length)), bytes.Repeat([]byte{7}, length)...)
		ends[len(stream)] = true
	}
	for size := 1; size <= len(stream); size++ {
		var cutter recordCutter
		var got []byte
		for socket := bytes.NewReader(stream); socket.Len() > 0 || cutter.waiting != nil; {
			p, n := make([]byte, size), 0
			if cutter.waiting != nil {
				n = cutter.resume(p)
			} else {
				n = cutter.cut(p[:must(socket.Read(p))])
			}
			for at := len(got) + 1; at < len(got)+n; at++ {
				require.True(t, !ends[at] || ends[len(got)+n], "reads of %d bytes: a record begins at %d", size, at)
			}
			got = append(got, p[:n]...)
		}
		require.Equal(t, stream, got, "reads of %d bytes", size)
	}
}

func TestAnIdleTLSClientReturnsToItsLoop(t *testing.T) {
	simtest.Slow(t)
	n := startNode(t, "tls", "--requirepass", "secret") // a client has a goroutine until it has authenticated
	c := n.dial()
	require.Equal(t, "+OK\r\n", c.do("AUTH", "secret"))
	_, address, _ := strings.Cut(c.do("CLIENT", "INFO"), " addr=")
	address, _, _ = strings.Cut(address, " ")
	require.NotEmpty(t, address)
	n.until("serve the client in a loop", func() bool {
		n.server.mu.Lock()
		defer n.server.mu.Unlock()
		for other := range n.server.conns {
			if other.remote == address && other.nc != nil {
				return false
			}
		}
		return true
	})
	assert.Equal(t, "+PONG\r\n", c.do("PING"))
}
