//go:build processes

package processes

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"duva/resp/proctest"
)

// BenchmarkForwardedPipeline measures the time for one client's pipeline of 100 commands at one of three sharded nodes,
// with each value of pipeline-order.
func BenchmarkForwardedPipeline(b *testing.B) {
	s := startServers(b, 3)
	s.awaitShares(3)
	s.order(s.addresses[0], "CONFIG", "SET", "redirect", "forward")
	c := proctest.Connect(b, "tcp", s.addresses[0])
	for _, command := range []string{"INCR", "GET"} {
		for _, keys := range []string{"spread", "{tagged}"} {
			var pipeline [][]string
			for i := range 100 {
				pipeline = append(pipeline, []string{command, fmt.Sprint(keys, i)})
			}
			for _, order := range []string{"client", "shard"} {
				s.order(s.addresses[0], "CONFIG", "SET", "pipeline-order", order)
				b.Run(command+"/"+keys+"/"+order, func(b *testing.B) {
					for b.Loop() {
						require.NoError(b, c.Send(pipeline...))
						for range pipeline {
							_, err := c.Receive()
							require.NoError(b, err)
						}
					}
				})
			}
		}
	}
}
