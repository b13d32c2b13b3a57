//go:build unix

package netio

import (
	"fmt"
	"runtime/debug"
	"syscall"
	"testing"
	"time"

	"duva/cluster/peer"
	"duva/raft"
)

// cpu returns the processor time that the process has used.
func cpu() time.Duration {
	var u syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &u)
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

// BenchmarkPeers measures a frame between two nodes on loopback. cpu-ns/frame is the processor time of both ends.
func BenchmarkPeers(b *testing.B) {
	defer debug.SetGCPercent(debug.SetGCPercent(2000)) // a node has a larger heap, so it collects garbage less often than this test
	for _, tt := range []struct {
		name string
		kind peer.Kind
		size int
	}{{"heartbeat", peer.Raft, 30}, {"append5K", peer.RaftData, 5000}, {"chunk256K", peer.RaftData, 256 << 10}} {
		for _, window := range []int{1, 16, 128} { // less than dataBytes, so that no frame is dropped
			b.Run(fmt.Sprintf("%s/window%d", tt.name, window), func(b *testing.B) {
				a, c := newTestPeer(b, 1), newTestPeer(b, 2)
				a.meet(c)
				back := make(chan struct{}, window)
				c.receive = func(from raft.NodeID, kind peer.Kind, body []byte) { c.Send(from, peer.Raft, body[:30]) }
				a.receive = func(raft.NodeID, peer.Kind, []byte) { back <- struct{}{} }
				body := make([]byte, tt.size)
				b.SetBytes(int64(tt.size))
				b.ResetTimer()
				before := cpu()
				for i := range b.N {
					if i >= window {
						<-back
					}
					a.Send(c.id, tt.kind, body)
				}
				for range min(window, b.N) {
					<-back
				}
				b.ReportMetric(float64(cpu()-before)/float64(2*b.N), "cpu-ns/frame")
			})
		}
	}
}
