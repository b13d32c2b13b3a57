package node

import (
	"errors"

	"duva/resp"
)

// internalClient lets the node send a command to itself, such as FT.DROPINDEX for an expired index. The command may
// involve shards led by other nodes, and only the client code path knows how to reach their logs, so this type drives a
// Client that has no connection. Its steps run sequentially, outside any actor.
type internalClient struct {
	client *Client
	out    resp.Reply
	done   func(error)
}

var errInternalCommandWaits = errors.New("clients are paused, or a shard has no leader")

// runInternalCommand runs a command with full permissions, and fails if the command would have to wait for a pause to
// end or for a leader. done is called with the node actor's token held.
func (n *Node) runInternalCommand(command []string, done func(error)) {
	n.sys.After(0, func() {
		o := &internalClient{client: n.Connect("self:0", "self:0"), done: done}
		o.client.sess.Entrust(command)
		o.client.timer.off = true
		o.client.Open()
		o.start()
	})
}

// await calls step once the actors have finished the client's current work.
func (o *internalClient) await(step func()) {
	o.client.OnDone(func() { o.client.node.sys.After(0, step) })
}

func (o *internalClient) start() {
	if o.client.Start() == Running {
		o.await(o.finish)
		return
	}
	err := o.result()
	o.client.Close()
	o.client.node.holdNode(0, func() { o.done(err) })
}

func (o *internalClient) finish() {
	if o.client.Finished() {
		o.emit()
	} else {
		o.await(o.finish)
	}
}

func (o *internalClient) emit() {
	if o.client.Emit(&o.out) {
		o.await(o.emit)
	} else {
		o.start()
	}
}

func (o *internalClient) result() error {
	switch reply, size, err := resp.Decode(o.out.AppendTo(nil)); {
	case err != nil || size == 0:
		return errInternalCommandWaits
	case reply.Kind == resp.KindError:
		return errors.New(string(reply.Text))
	}
	return nil
}
