package netio

import (
	"errors"
	"log/slog"
	"net"
	"net/netip"
	"strconv"
	"sync"
	"syscall"
	"time"

	"duva/actor/logs"
	"duva/config"
)

// Packets is the UDP socket for gossip between nodes. It implements liveness.Packets.
type Packets struct {
	// Allows reports whether packets from an address are passed on. It may be nil. Set it before Receive.
	Allows func(from netip.Addr) bool

	conn    *net.UDPConn
	raw     syscall.RawConn // of conn; nil if this system has no raw calls
	v6      bool            // conn is a socket for IPv6, which may also carry IPv4
	log     *slog.Logger
	reading sync.WaitGroup
	lost    logs.Seldom
}

// packetMax is the greatest length of a packet. Those of package gossip are much shorter. Longer packets are cut, and fail their check.
const packetMax = 9000

// ListenPackets opens the UDP port with the number of the TCP port for other nodes (see ListenPeers). If the configuration
// binds several addresses, the socket listens on all addresses of the host, because a socket that is bound to one of them
// cannot reach every node.
func ListenPackets(cfg *config.Config, port int, log *slog.Logger) (*Packets, error) {
	network, address := "udp", ":"+strconv.Itoa(port)
	if all := cfg.PeerEndpoints(); len(all) == 1 {
		host, _, _ := net.SplitHostPort(all[0].Address)
		network, address = "udp"+all[0].Network[len("tcp"):], net.JoinHostPort(host, strconv.Itoa(port))
	}
	a, err := net.ResolveUDPAddr(network, address)
	if err != nil {
		return nil, err
	}
	conn, err := net.ListenUDP(network, a)
	if err != nil {
		return nil, err
	}
	p := &Packets{conn: conn, log: log}
	if haveRaw {
		if p.raw, err = conn.SyscallConn(); err != nil {
			_ = conn.Close()
			return nil, err
		}
		_ = p.raw.Control(func(fd uintptr) { p.v6 = isIPv6(fd) })
	}
	return p, nil
}

// Receive passes each packet to receive, which owns it, until Close.
func (p *Packets) Receive(receive func(from netip.AddrPort, packet []byte)) {
	p.reading.Go(func() { p.read(receive) })
}

func (p *Packets) read(receive func(netip.AddrPort, []byte)) {
	buffer := make([]byte, packetMax)
	for {
		n, from, err := p.next(buffer)
		switch {
		case err == nil && p.Allows != nil && !p.Allows(from.Addr().Unmap()):
		case err == nil:
			receive(netip.AddrPortFrom(from.Addr().Unmap(), from.Port()), append([]byte(nil), buffer[:n]...))
		case errors.Is(err, net.ErrClosed):
			return
		default: // a packet that was sent earlier could not be delivered
			if n := p.lost.Count(time.Now()); n > 0 {
				p.log.Debug("cannot read a packet", "error", err, "errors", n)
			}
		}
	}
}

// Send sends a packet. Any packet may be lost on its way, so Send reports no error.
func (p *Packets) Send(to netip.AddrPort, packet []byte) {
	if p.raw == nil || to.Addr().Zone() != "" || !p.v6 && !to.Addr().Unmap().Is4() {
		_, _ = p.conn.WriteToUDPAddrPort(packet, to)
		return
	}
	_ = p.raw.Control(func(fd uintptr) { sendPacketFD(fd, p.v6, to, packet) })
}

// next reads a packet.
func (p *Packets) next(buffer []byte) (n int, from netip.AddrPort, err error) {
	if p.raw == nil {
		return p.conn.ReadFromUDPAddrPort(buffer)
	}
	var errno syscall.Errno
	err = p.raw.Read(func(fd uintptr) bool {
		n, from, errno = recvPacketFD(fd, buffer)
		return errno != syscall.EAGAIN
	})
	if err == nil && errno != 0 {
		err = errno
	}
	return n, from, err
}

// Close closes the socket and waits for the last call of receive.
func (p *Packets) Close() {
	_ = p.conn.Close()
	p.reading.Wait()
}
