package node

import (
	"fmt"
	"runtime"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/actor/sim/simtest"
	"duva/resp"
)

// The charges are compared with the growth of Go's heap.
func TestAccountsMatchTheHeap(t *testing.T) {
	simtest.Slow(t)
	const many = 20_000
	names := func(command ...string) string {
		step := command[len(command)-1]
		command = command[:len(command)-1]
		for i := range many {
			if step != "" {
				command = append(command, step)
			}
			command = append(command, fmt.Sprintf("some:longer:name:%06d", i))
		}
		return string(resp.AppendCommandString(nil, command...))
	}
	heap := func() int64 {
		var m runtime.MemStats
		runtime.GC()
		runtime.GC() // the first collection keeps the contents of sync.Pool
		runtime.ReadMemStats(&m)
		return int64(m.HeapAlloc)
	}
	n := startWith(t, nil)
	for _, command := range []string{
		names("SUBSCRIBE", ""), names("PSUBSCRIBE", ""), names("CLIENT", "TRACKING", "ON", "BCAST", "PREFIX"),
		string(resp.AppendCommandString(nil, "CLIENT", "SETNAME", strings.Repeat("n", 4<<20))),
	} {
		what := fmt.Sprintf("%.30q", command)
		c := n.Connect("test", "test")
		c.Open()
		before, charged := heap(), n.memory.total()
		converse(c, command)
		c.Release()
		assert.InEpsilon(t, heap()-before, n.memory.total()-charged, 0.25, what)
		c.Close()
		assert.Zero(t, n.memory.total()-n.memory.startup, what)
	}
}

func TestAuditNoticesEachWrongSum(t *testing.T) {
	n := startWith(t, nil)
	c := n.Connect("test", "test")
	c.Open()
	defer c.Close()
	converse(c, "SUBSCRIBE a b\r\nPSUBSCRIBE c\r\n")
	audit := func() (text string) {
		n.holdAllAndWait(func() {
			if err := n.Audit(); err != nil {
				text = err.Error()
			}
		})
		return text
	}
	assert.Empty(t, audit())
	for name, sum := range map[string]*atomic.Int64{
		"clients": &n.memory.clients, "clients without the password": &n.memory.strangers, "small buffers": &n.memory.smallClients,
		"bytes of shard actor 0": &n.memory.owners[0].bytes, "charges": &c.public.charged,
	} {
		sum.Add(1)
		assert.Contains(t, audit(), "the sum of "+name+" is")
		sum.Add(-1)
	}
	for name, sum := range map[string]*int{"names": &c.account.names, "subscriptions": &c.account.subscriptions, "prefixes": &c.account.prefixes} {
		*sum++
		c.public.charged.Add(1)
		assert.Contains(t, audit(), "the sum of "+name+" is")
		*sum--
		c.public.charged.Add(-1)
	}
	assert.Empty(t, audit())
}
