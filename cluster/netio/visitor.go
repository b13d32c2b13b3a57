package netio

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"strconv"

	"duva/cluster/netio/internal/wire"
	"duva/cluster/node"
	"duva/resp"
)

// visitor is a client of the node without a connection. It runs the commands of one HTTP request, with the rights of the user who
// has sent it. In a cluster the node forwards its commands to the leaders of their shards.
type visitor struct {
	node   *node.Node
	client *node.Client
	woken  chan struct{}
	out    resp.Reply
	lost   error // the reason why no other command can run

	remote string   // address of the user
	user   string   // "": the server asks for no password
	hello  []string // the command with which the user has authenticated
	left   int64    // seconds for which the user may change something: see node.Node.Changes
	never  bool     // the setting http-console allows no changes

	confirmed bool // the request may have ruinous commands
	inCluster bool // the server has other nodes, also if the user may not list them
}

// errOverdue ends a command that still waits at the end of its request.
var errOverdue = errors.New("the command was still waiting at the end of the request")

// visit connects a client for the request r. It has yet to authenticate if the server has a password.
func (s *Server) visit(r *http.Request) *visitor {
	local := ""
	if a, ok := r.Context().Value(http.LocalAddrContextKey).(interface{ String() string }); ok {
		local = a.String()
	}
	return s.newVisitor(r.RemoteAddr, local, (*node.Client).Forward)
}

// newVisitor connects a client. prepare gives it its role before the node knows it. The caller closes the visitor.
func (s *Server) newVisitor(remote, local string, prepare func(*node.Client)) *visitor {
	v := &visitor{node: s.node, client: s.node.Connect(remote, local), woken: make(chan struct{}, 1), remote: remote, inCluster: s.peers != nil}
	prepare(v.client)
	v.client.OnWake(func() { wire.Signal(v.woken) })
	v.client.Open()
	return v
}

// describe writes the header of an answer in JSON. It has the user, the permission for changes and the version, for the console.
func (v *visitor) describe(header http.Header) {
	state := strconv.FormatInt(v.left, 10)
	switch {
	case v.never:
		state = "never"
	case v.left == 0:
		state = "locked"
	}
	header.Set("Duva-Changes", state)
	header.Set("Duva-Version", node.Version)
	if v.inCluster {
		header.Set("Duva-Cluster", "yes")
	}
	if v.user != "" {
		header.Set("Duva-User", url.PathEscape(v.user))
	}
	header.Set("Content-Type", "application/json")
	header.Set("Cache-Control", "no-store")
}

func (v *visitor) close() { v.client.Close() }

// ask runs a command and returns the reply, in RESP3 after HELLO 3. If the reply has more than most bytes, ask returns only its size.
// After an error, which is never a reply of the node, the visitor can only be closed.
func (v *visitor) ask(ctx context.Context, most int, args ...[]byte) (reply []byte, size int, err error) {
	if v.lost != nil {
		return nil, 0, v.lost
	}
	v.client.Feed(resp.AppendCommand(nil, args...))
	take := func() {
		if size += v.out.Len(); size <= most {
			reply = v.out.AppendTo(reply)
		} else {
			reply = nil
		}
		v.out.Reset()
	}
	for {
		for v.client.Start() == node.Running {
			if !v.finish(take) {
				v.lost = errNodeStopped
				return nil, 0, v.lost
			}
		}
		if !v.client.Postponed() {
			break
		}
		select {
		case <-v.woken:
			if cut := v.client.EmitPushed(&v.out); cut != "" {
				v.lost = cutOff(cut)
				return nil, 0, v.lost
			}
			take()
		case <-ctx.Done():
			v.lost = errOverdue
			return nil, 0, v.lost
		}
	}
	v.client.Release()
	if v.client.Closing() {
		v.lost = errors.New("a command has ended the connection")
	}
	return reply, size, nil
}

// finish completes the round under way and calls take for each part of the reply. It returns false if the node has stopped.
func (v *visitor) finish(take func()) bool {
	if !awaitRound(v.node, v.client) {
		return false
	}
	for v.client.Emit(&v.out) {
		take()
		if !v.client.Wait() {
			return false
		}
		if v.client.More() {
			v.node.Yield() // other clients run between two slices of a long command
		}
	}
	take()
	return true
}

// answer runs a short command and decodes the reply.
func (v *visitor) answer(ctx context.Context, args ...string) (resp.Value, error) {
	return decodeReply(v.ask(ctx, answerBytes, words(args)...))
}

func words(args []string) [][]byte {
	list := make([][]byte, len(args))
	for i, arg := range args {
		list[i] = []byte(arg)
	}
	return list
}

func decodeReply(reply []byte, _ int, err error) (resp.Value, error) {
	if err != nil {
		return resp.Value{}, err
	}
	value, _, err := resp.Decode(reply)
	return value, err
}

// envoy is a visitor of another node of the cluster: there it has the rights of the same user.
type envoy struct{ relay *relay }

// send opens a connection to the node with an id, as in CLUSTER NODES.
func (v *visitor) send(ctx context.Context, peers *Peers, id string) (*envoy, error) {
	address := ""
	if peers != nil {
		address = peers.addressOf(id)
	}
	if address == "" {
		return nil, errors.New("the cluster has no other node " + id)
	}
	r, err := peers.openRelay(ctx, address, 2)
	if err != nil {
		return nil, err
	}
	e := &envoy{r}
	for _, command := range [][]string{{"RESET"}, v.hello} { // after RESET the connection has no rights but those of the user
		answer, err := decodeReply(e.ask(ctx, answerBytes, words(command)...))
		if err == nil && answer.Err() != "" {
			err = errors.New(answer.Err())
		}
		if err != nil {
			e.close()
			return nil, err
		}
	}
	return e, nil
}

func (e *envoy) close() { _ = e.relay.conn.Close() }

// ask does the same as visitor.ask.
func (e *envoy) ask(ctx context.Context, most int, args ...[]byte) (reply []byte, size int, err error) {
	defer wire.Interrupt(ctx, e.relay.conn)()
	reply, size, err = e.relay.exchangeMost(resp.AppendCommand(nil, args...), 1, most)
	return reply, size, reasonOf(err)
}
