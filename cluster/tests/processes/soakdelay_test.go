//go:build processes && clients

package processes

import (
	"net"
	"slices"
	"time"

	"github.com/stretchr/testify/require"

	"duva/config"
)

// separate delays all that the nodes send to each other, over TCP and UDP. They must not run yet.
func (s *servers) separate(delay time.Duration) (links []*slowLink) {
	s.settings = append(s.settings, "--cluster-announce-ip", proxyHost)
	relays := map[string]net.PacketConn{}
	for _, address := range s.addresses {
		own := config.PeerAddress(address)
		link := startSlowLink(s.t, proxied(own), own)
		link.set(linkShape{delay: delay})
		relay, err := net.ListenPacket("udp", proxied(own))
		require.NoError(s.t, err)
		s.t.Cleanup(func() { relay.Close() })
		links, relays[own] = append(links, link), relay
	}
	for own := range relays {
		to, err := net.ResolveUDPAddr("udp", own)
		require.NoError(s.t, err)
		go relayPackets(relays, to, delay)
	}
	return links
}

// relayPackets passes on the packets for a node. relays has the announced socket of each node, by its real address.
// A packet leaves from the relay of its sender, so that the answer is delayed too.
func relayPackets(relays map[string]net.PacketConn, to net.Addr, delay time.Duration) {
	buf := make([]byte, 64<<10)
	for {
		n, from, err := relays[to.String()].ReadFrom(buf)
		if err != nil {
			return
		}
		if out := relays[from.String()]; out != nil {
			packet := slices.Clone(buf[:n])
			time.AfterFunc(delay, func() { _, _ = out.WriteTo(packet, to) }) // UDP may lose a packet
		}
	}
}
