package netio

import (
	"net"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestAnImportWithoutTheSourcesPasswordSaysHowToPassIt(t *testing.T) {
	source, n := startNode(t, "tcp", "--requirepass", "s3cret"), startNode(t, "tcp", "--requirepass", "p")
	n.ask("AUTH", "p")
	host, port, _ := net.SplitHostPort(source.addr.String())
	reply := n.ask("IMPORT", "FROM", host, port)
	assert.Contains(t, reply, "NOAUTH Authentication required.")
	assert.Contains(t, reply, "add AUTH password")
	assert.NotContains(t, n.ask("IMPORT", "FROM", host, port, "AUTH", "wrong"), "add AUTH")
}
