//go:build processes

package processes

import (
	"net"
	"slices"
	"strings"
	"testing"

	"duva/cluster/tests/porttest"
	"duva/resp"
	"duva/resp/proctest"
)

// trio is three processes with --replicated.
type trio struct {
	*servers
	sentinels []string // the addresses with sentinel-port, by server
}

// startTrio starts a replicated server on the loopback address.
func startTrio(t testing.TB, settings ...string) *trio {
	r := newTrio(t, settings...)
	r.setUp(r.startAll)
	return r
}

// newTrio chooses the addresses of the nodes, but does not start them.
func newTrio(t testing.TB, settings ...string) *trio {
	ports := porttest.Free(t, 9)
	r := &trio{servers: prepare(t, 3)}
	for i := range 3 {
		r.addresses = append(r.addresses, porttest.Address(ports[i]))
		r.web = append(r.web, porttest.Address(ports[3+i]))
		r.sentinels = append(r.sentinels, porttest.Address(ports[6+i]))
	}
	r.settings = settings
	return r
}

// startAll starts the nodes, and waits until they can lose any one of them.
func (r *trio) startAll() {
	for i := range r.procs {
		r.startNode(i)
	}
	r.awaitReplicas()
	r.awaitWhole()
}

func (r *trio) startNode(i int) {
	_, port, _ := net.SplitHostPort(r.sentinels[i])
	r.start(i, "--replicated", "--join", strings.Join(r.addresses, ","), "--sentinel-port", port)
}

// awaitWhole waits until each node is ready and has applied a write of its own, and so all earlier writes.
func (r *trio) awaitWhole() {
	for i, address := range r.addresses {
		r.awaitReady(i)
		r.await(func() bool {
			_, err := proctest.Ask(address, "SET", "whole", "1")
			return err == nil
		}, "node %d does not accept writes", i)
	}
}

// roles waits until all nodes name the same leader, and returns the numbers of the nodes.
func (r *trio) roles() (leader int, followers []int) {
	r.await(func() bool {
		named := masterAt(r.addresses[0])
		leader = slices.Index(r.addresses, named)
		return leader >= 0 && masterAt(r.addresses[1]) == named && masterAt(r.addresses[2]) == named
	}, "the nodes do not agree on a leader")
	return leader, []int{(leader + 1) % 3, (leader + 2) % 3}
}

// masterAt returns the address of the master that a Sentinel names, or "".
func masterAt(sentinel string) string {
	return masterIn(proctest.Ask(sentinel, "SENTINEL", "GET-MASTER-ADDR-BY-NAME", "mymaster"))
}

func masterIn(v resp.Value, err error) string {
	if err != nil || len(v.List) != 2 {
		return ""
	}
	return net.JoinHostPort(string(v.List[0].Text), string(v.List[1].Text))
}

// textsOf returns the elements of an array.
func textsOf(v resp.Value) []string {
	texts := make([]string, len(v.List))
	for i := range v.List {
		texts[i] = string(v.List[i].Text)
	}
	return texts
}
