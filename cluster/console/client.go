package console

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"strconv"

	"duva/cluster/internal/sliceutil"
	"duva/cluster/netio/outbound"
	"duva/cluster/node"
	"duva/resp"
)

// localClient is an in-process client of the node. Except in trustedClient, it runs one HTTP request's commands with
// the permissions of the user who sent it. In a cluster, the node forwards the commands to their shards' leaders.
type localClient struct {
	node   *node.Node
	client *node.Client
	woken  chan struct{}
	out    resp.Reply
	lost   error // if non-nil, why no more commands can run

	remote          string   // the user's address
	user            string   // the user name that the request provided, or ""
	hello           []string // the command that authenticated the user
	unlockedSeconds int64    // seconds for which the user may still make changes; see node.Node.Changes
	readOnly        bool     // the http-console setting forbids changes

	confirmed bool // the request may include destructive commands
}

// errOverdue aborts a command that is still waiting when its request ends.
var errOverdue = errors.New("the request timed out")

// overdue returns errOverdue with its cause, as far as the node knows it.
func (v *localClient) overdue() error {
	cause := "the command is blocked, or the server is paused"
	if v.node.Clustered() {
		cause = "the cluster has no quorum, or the command is blocked or paused"
	}
	return fmt.Errorf("%w, because %s", errOverdue, cmp.Or(v.node.Obstacle(), cause))
}

// connect creates a client for request r. If the server has a password, the client must still authenticate.
func (h *Handler) connect(r *http.Request) *localClient {
	local := ""
	if a, ok := r.Context().Value(http.LocalAddrContextKey).(interface{ String() string }); ok {
		local = a.String()
	}
	return newLocalClient(h.node, r.RemoteAddr, local, (*node.Client).Forward)
}

// newLocalClient connects a client. prepare sets its role before it is registered with the node. The caller must close
// it.
func newLocalClient(n *node.Node, remote, local string, prepare func(*node.Client)) *localClient {
	v := &localClient{node: n, client: n.Connect(remote, local), woken: make(chan struct{}, 1), remote: remote}
	prepare(v.client)
	v.client.OnWake(func() { outbound.Signal(v.woken) })
	v.client.Open()
	return v
}

// describe sets the headers of a JSON response. They tell the console the user, whether changes are allowed, and the
// server's version.
func (h *Handler) describe(header http.Header, v *localClient) {
	state := strconv.FormatInt(v.unlockedSeconds, 10)
	switch {
	case v.readOnly:
		state = "never"
	case v.unlockedSeconds == 0:
		state = "locked"
	}
	header.Set("Duva-Changes", state)
	header.Set("Duva-Version", node.Version)
	if h.backend.HasPeers() { // lets the page detect a cluster even if the user may not list the nodes
		header.Set("Duva-Cluster", "yes")
		header.Set("Duva-Sharded", strconv.FormatBool(!h.node.Replicated()))
	}
	if v.user != "" {
		header.Set("Duva-User", url.PathEscape(v.user))
	}
	header.Set("Content-Type", "application/json")
	header.Set("Cache-Control", "no-store")
}

func (v *localClient) close() { v.client.Close() }

// ask runs a command and returns the reply, which is in RESP3 after HELLO 3. If the reply exceeds limit bytes, ask
// returns only its size. An error reply from the node is not an error here. After an error, the localClient can only be
// closed.
func (v *localClient) ask(ctx context.Context, limit int, args ...[]byte) (reply []byte, size int, err error) {
	return v.exchange(ctx, limit, resp.AppendCommand(nil, args...))
}

// exchange is like ask, but for a pipeline. If a command closes the connection, the later replies are missing.
func (v *localClient) exchange(ctx context.Context, limit int, commands []byte) (reply []byte, size int, err error) {
	if v.lost != nil {
		return nil, 0, v.lost
	}
	v.client.Feed(commands)
	take := func() {
		if size += v.out.Len(); size <= limit {
			reply = v.out.AppendTo(reply)
		} else {
			reply = nil
		}
		v.out.Reset()
	}
	for {
		for v.client.Start() == node.Running {
			if !v.finish(take) {
				v.lost = errors.New("the node has stopped")
				return nil, 0, v.lost
			}
		}
		if !v.client.Postponed() {
			break
		}
		select {
		case <-v.woken:
			if cut := v.client.EmitPushed(&v.out); cut != "" {
				v.lost = errors.New(cut)
				return nil, 0, v.lost
			}
			take()
		case <-ctx.Done():
			v.lost = v.overdue()
			return nil, 0, v.lost
		}
	}
	v.client.Release()
	if v.client.Closing() {
		v.lost = errors.New("a command has ended the connection")
	}
	return reply, size, nil
}

// finish completes the current round (a batch of commands), and calls the take callback for each part of the reply. It
// returns false if the node has stopped.
func (v *localClient) finish(take func()) bool {
	for finished := false; !finished; finished = v.client.Finished() {
		if !v.wait() {
			return false
		}
	}
	for v.client.Emit(&v.out) {
		take()
		if !v.wait() {
			return false
		}
	}
	take()
	return true
}

// wait waits for the next part of the round. It returns false if the node has stopped.
func (v *localClient) wait() bool {
	ok := v.client.Wait()
	if ok && v.client.More() {
		v.node.Yield() // let other clients run between the steps of a long command
	}
	return ok
}

// answer runs a short command and decodes the reply.
func answer(ctx context.Context, to asker, args ...string) (value resp.Value, err error) {
	reply, _, err := to.ask(ctx, answerBytes, sliceutil.Bytes(args...)...)
	if err == nil {
		value, _, err = resp.Decode(reply)
	}
	return value, err
}

// succeed runs a short command, and returns an error reply as the error.
func succeed(ctx context.Context, to asker, args ...string) error {
	reply, err := answer(ctx, to, args...)
	if err == nil && reply.Err() != "" {
		err = errors.New(reply.Err())
	}
	return err
}

// remoteClient is the counterpart of a localClient on another cluster node, where it runs as the same user.
type remoteClient struct{ conn net.Conn }

// dial connects to the node with the given ID, as shown by CLUSTER NODES.
func (v *localClient) dial(ctx context.Context, backend Backend, id string) (*remoteClient, error) {
	nc, err := backend.Dial(ctx, id)
	if err != nil {
		return nil, err
	}
	e := &remoteClient{nc}
	for _, command := range [][]string{{"RESET"}, v.hello} { // RESET drops the trust that a peer connection has
		if err := succeed(ctx, e, command...); err != nil {
			e.close()
			return nil, err
		}
	}
	return e, nil
}

func (e *remoteClient) close() { _ = e.conn.Close() }

// ask is like localClient.ask.
func (e *remoteClient) ask(ctx context.Context, limit int, args ...[]byte) (reply []byte, size int, err error) {
	defer outbound.Interrupt(ctx, e.conn)()
	reply, size, err = outbound.Exchange(e.conn, resp.AppendCommand(nil, args...), 1, limit)
	return reply, size, outbound.Reason(err)
}
