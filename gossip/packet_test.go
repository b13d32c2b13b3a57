package gossip

import (
	"encoding/hex"
	"net/netip"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

var mallory = netip.MustParseAddrPort("10.6.6.6:666") // the source of forged packets

// pair returns nodes 1 and 2 of a cluster, each of which knows the other.
func pair(secret string) (m1, m2 *Machine) {
	all, out := []Member{{node(1), 1, place(1)}, {node(2), 1, place(2)}}, Output{}
	m1 = New(Options{ID: node(1), Life: 1, Salt: 5, Cluster: "c", Secret: []byte(secret), Period: period, TTL: ttl})
	m2 = New(Options{ID: node(2), Life: 1, Salt: 7, Cluster: "c", Secret: []byte(secret), Period: period, TTL: ttl})
	m1.SetMembers(0, all, &out)
	m2.SetMembers(0, all, &out)
	return m1, m2
}

// beat returns the next packet of a machine.
func beat(m *Machine) []byte {
	out := Output{}
	m.Tick(max(m.called, m.nextBeat), &out)
	return out.Packet
}

// accepts reports whether a machine accepts a packet as a sign of life of node 2.
func accepts(m *Machine, packet []byte) bool {
	x, now, out := m.index[node(2).short()], m.called+period, Output{}
	m.Receive(now, mallory, packet, &out)
	return x.packetAt == now
}

func eachProtection(t *testing.T, f func(t *testing.T, secret string)) {
	t.Run("aead", func(t *testing.T) { f(t, "secret") })
	t.Run("crc", func(t *testing.T) { f(t, "") })
}

func TestOnlyNewAndAuthenticPacketsCount(t *testing.T) { // gossip:H13
	eachProtection(t, func(t *testing.T, secret string) {
		m1, m2 := pair(secret)
		late, b := beat(m2), beat(m2)
		for n := range len(b) {
			require.False(t, accepts(m1, b[:n]), "cut at %d", n)
		}
		for i := range len(b) * 8 {
			b[i/8] ^= 1 << (i % 8)
			require.False(t, accepts(m1, b), "bit %d", i)
			b[i/8] ^= 1 << (i % 8)
		}
		assert.False(t, accepts(m1, append(b[:len(b):len(b)], 0)), "a byte too many")
		assert.True(t, accepts(m1, b), "damaged copies do no harm")
		assert.False(t, accepts(m1, b), "repeated")
		assert.False(t, accepts(m1, late))
		assert.False(t, accepts(m1, beat(m1)), "its own")

		restarted := m2.opt
		restarted.Life, restarted.Salt = 2, 8
		again, out := New(restarted), Output{}
		again.SetMembers(0, []Member{{node(2), 1, place(2)}}, &out)
		last := beat(m2)
		assert.True(t, accepts(m1, beat(again)))
		assert.False(t, accepts(m1, last), "of an earlier life")
		for _, other := range []string{"", "another"} {
			if other != secret {
				_, m2 := pair(other)
				m2.opt.Life = 3
				assert.False(t, accepts(m1, beat(m2)), "the secret is %q", other)
			}
		}
	})
}

// Claims to be a new run must neither cost much nor shut out the real member.
func TestForgedRunsDoNoHarm(t *testing.T) {
	m1, m2 := pair("secret")
	require.True(t, accepts(m1, beat(m2)))
	x, out := m1.index[node(2).short()], Output{}
	known := x.run
	_, forger := pair("another")
	for range 1000 {
		forger.opt.Life++
		m1.Receive(m1.called, mallory, beat(forger), &out)
	}
	assert.Equal(t, m1.called+period/8, x.runAt)
	assert.Equal(t, known, x.run)
	assert.True(t, accepts(m1, beat(m2)))
	forger.opt.Life = 1<<32 - 1
	assert.False(t, accepts(m1, beat(forger)))
}

// Without a secret, anybody can claim that a member has restarted, or has stopped after that. Its TCP link proves the opposite.
func TestALinkEndsAForgedLife(t *testing.T) {
	for _, leaves := range []bool{false, true} {
		m1, m2 := pair("")
		require.True(t, accepts(m1, beat(m2)))
		forger, out := New(m2.opt), Output{}
		forger.opt.Life += 5
		forger.SetMembers(0, []Member{{node(1), 1, place(1)}, {node(2), 1, place(2)}}, &out)
		if leaves {
			forger.Leave(0, &out)
		} else {
			forger.Tick(0, &out)
		}
		require.True(t, accepts(m1, out.Packet))
		require.False(t, accepts(m1, beat(m2)))
		m1.Linked(m1.called, node(2), 1, &out)
		assert.Equal(t, Alive, m1.others[0].state)
		assert.True(t, accepts(m1, beat(m2)))
	}
}

// Earlier releases send these packets. Each is a sign of life, and the second announces the end of the node.
func TestPacketsOfEarlierReleasesAreRead(t *testing.T) {
	for _, tt := range []struct{ secret, beat, leave string }{
		{"", "445601022e7d2c0300000000000000020000000100000007000000000000000106001800000001000000000000000000000000000000000000000107" +
			"002100000000000000020000000100000000000000010064040a00000218eb3ffb00006b280a36", "445601022e7d2c030000000000000002000000010000000700000000000000020a00100000000000000002000000010000000032a5d0d8"},
		{"secret", "445601012e7d2c030000000000000002000000010000000700000000000000016d9dc3f37bacf9ff19f27a6fdf8c4a206675da4f40027b6019ce0525" +
			"1e7b5272c4239c54549bc4b6720b6e8ad7fc6908de7d47ba6313836161a2272752842a433dae13ff2e014ff98fbb67e24b8c95", "445601012e7d2c03000000000000000200000001000000070000000000000002b7cbeb26627a8b91329ad459f564f6576d3954d139fa3ddf5cb590da" +
			"cbdc5087858025"},
	} {
		m1, _ := pair(tt.secret)
		for i, text := range []string{tt.beat, tt.leave} {
			packet, err := hex.DecodeString(text)
			require.NoError(t, err)
			assert.True(t, accepts(m1, packet))
			assert.Equal(t, []State{Alive, Left}[i], m1.others[0].state)
		}
	}
}

func TestAPacketAllocatesNothing(t *testing.T) {
	eachProtection(t, func(t *testing.T, secret string) {
		m1, m2 := pair(secret)
		require.True(t, accepts(m1, beat(m2)))
		out := Output{}
		assert.Zero(t, testing.AllocsPerRun(1000, func() {
			m2.Tick(m2.nextBeat, &out)
			now := m1.called + period
			out.Packet[headerBytes]++ // a damaged copy arrives first
			m1.Receive(now, mallory, out.Packet, &out)
			out.Packet[headerBytes]--
			m1.Receive(now, mallory, out.Packet, &out)
			if m1.others[0].packetAt != now {
				panic("not accepted")
			}
		}))
	})
}

func BenchmarkBeat(b *testing.B) {
	for name, secret := range map[string]string{"aead": "secret", "crc": ""} {
		b.Run(name, func(b *testing.B) {
			m1, m2 := pair(secret)
			sent, out := Output{}, Output{}
			b.ReportAllocs()
			for b.Loop() {
				m2.Tick(m2.nextBeat, &sent)
				m1.Receive(m1.called+period, mallory, sent.Packet, &out)
			}
		})
	}
}

// FuzzReceive passes any message of an authentic packet to a machine, because a member with the secret can still be faulty.
func FuzzReceive(f *testing.F) {
	_, m2 := pair("")
	f.Add(m2.appendBeat(0, nil))
	f.Add(appendLeave(nil, m2.me))
	f.Fuzz(func(t *testing.T, message []byte) {
		m1, m2 := pair("")
		out := Output{}
		m2.send(message, &out)
		m1.Receive(period, mallory, out.Packet, &out)
		m1.Tick(max(period, out.Wake), &out)
		if len(out.To) > 1 || len(out.Events) > 1 || m1.others[0].seen > period {
			t.Fatalf("%+v", out)
		}
	})
}
