// Package porttest builds the program for tests that start servers as processes, and finds free ports for them.
package porttest

import (
	"math/rand/v2"
	"net"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
)

// Free returns n different ports of the loopback address. Each is free together with the port 10,000 above, which the servers
// of a cluster use for each other. They are below the range from which the system takes the ports of outgoing connections. So
// no connection takes them before the server starts, or while it restarts.
//
// No other test gets them until this one ends, not even in another process: the UDP port 20,000 above is their lock.
func Free(t testing.TB, n int) (ports []int) {
	for tries := 0; len(ports) < n; tries++ {
		require.Less(t, tries, 1000, "no free ports")
		port := 10_000 + rand.IntN(10_000)
		lock, err := net.ListenPacket("udp", Address(port+20_000))
		if err != nil {
			continue
		}
		t.Cleanup(func() { lock.Close() })
		if unused(port) && unused(port+10_000) {
			ports = append(ports, port)
		}
	}
	return ports
}

func unused(port int) bool {
	l, err := net.Listen("tcp", Address(port))
	return err == nil && l.Close() == nil
}

// Address returns the loopback address with a port.
func Address(port int) string { return "127.0.0.1:" + strconv.Itoa(port) }
