package netio

import (
	"net"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/persist/rdb"
)

func TestImportNeedsTheSourcesDefaultsForCuckooFilters(t *testing.T) {
	s := &pausedSource{ // it has the value 1 for every setting
		dump: dumpWith(t, rdb.Header{}, "1"), keyspace: "module:name=bf,ver=80800\r\n", replica: make(chan net.Conn, 1),
	}
	l := listenAnywhere(t)
	go acceptAll(l, func() bool { return false }, func(c net.Conn) { go s.serve(c) }, func(error) {})
	host, port, _ := net.SplitHostPort(l.Addr().String())
	n := startNode(t, "tcp", "--cf-bucket-size", "1", "--cf-max-expansions", "1")
	assert.Contains(t, n.ask("IMPORT", "FROM", host, port), `send CONFIG SET cf-initial-size "1" cf-max-iterations "1" to`)
	assert.Equal(t, ":0\r\n", n.ask("DBSIZE"))
}
