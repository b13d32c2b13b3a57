package importio

import (
	"fmt"
	"net"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/netio/outbound"
)

func TestABatchOfCopiesNotesTheOffsetOfItsSource(t *testing.T) {
	m, err := new(flakyLeader).server(t).newRestore(Replace)
	require.NoError(t, err)
	near, far := net.Pipe()
	go func() {
		const info = "redis_version:7.2.0\r\nrole:master\r\nmaster_repl_offset:77\r\n"
		_, _ = far.Read(make([]byte, 64))
		_, _ = fmt.Fprintf(far, "$%d\r\n%s\r\n", len(info), info)
	}()
	r := recopier{m: m, source: &sourceConn{RedisConn: &outbound.RedisConn{Conn: outbound.NewConn(t.Context(), near)}}}
	defer r.close()
	require.NoError(t, r.next())
	assert.EqualValues(t, 77, m.early)
}
