package node

import (
	"io"

	"duva/cluster/internal/storage/snapstream"
	"duva/persist/rdb"
)

// A node without a disk loads a snapshot while it arrives. When a load waits for the network, it gives way to the next
// one, so that a slow or dead leader delays no other shard.

// eventReader is an rdb.Reader or a snapstream.Parser.
type eventReader interface {
	Next() (rdb.Event, error)
	Element() (rdb.Element, error)
	Offset() int64
}

func newEventReader(content io.Reader, o rdb.Options) eventReader {
	if _, arrives := content.(*snapstream.Queue); arrives {
		return snapstream.NewParser(content, o)
	}
	return rdb.NewReader(content, o)
}

// As a message, a loading has waited for the network, and can continue.
func (*loading) toLoader() {}

// giveWay sets a starved load aside, as soon as no message about it is under way.
func (a *dumpLoader) giveWay() {
	l := a.load
	if l.all > 0 || l.queued {
		return
	}
	a.load, l.starved = nil, false
	l.into.content.(*snapstream.Queue).Notify(func() { a.node.loaderRef.Tell(l) })
	a.next()
}
