package peerauth

import (
	"bytes"
	"net/netip"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cluster/peer"
)

// wire is a UDP port whose packets a test passes on.
type wire struct {
	sent    [][]byte
	receive func(netip.AddrPort, []byte)
}

func (w *wire) Receive(f func(netip.AddrPort, []byte)) { w.receive = f }
func (w *wire) Send(_ netip.AddrPort, packet []byte)   { w.sent = append(w.sent, packet) }

func TestANodeWithAKeyAcceptsOnlyPacketsThatAreSealedWithIt(t *testing.T) {
	p, port := &Policy{TLS: true}, new(wire)
	packets, got := p.Protect(port), []string{}
	packets.Receive(func(_ netip.AddrPort, packet []byte) { got = append(got, string(packet)) })
	beat := []byte("a beat that is longer than a salt and a tag")

	p.state.Store(&state{mayRequireTLS: true})
	packets.Send(netip.AddrPort{}, beat)
	assert.Empty(t, port.sent, "a node that demands TLS must wait for the key")

	p.state.Store(&state{key: &peer.Key{1}})
	packets.Send(netip.AddrPort{}, beat)
	sealed := port.sent[0]
	assert.NotContains(t, string(sealed), "beat")
	changed := bytes.Clone(sealed)
	changed[saltBytes]++
	for _, packet := range [][]byte{nil, bytes.Clone(beat), changed, encryptPacket(&peer.Key{2}, beat), sealed} {
		port.receive(netip.AddrPort{}, packet)
	}
	assert.Equal(t, []string{string(beat)}, got)
}
