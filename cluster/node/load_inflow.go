package node

import (
	"io"

	"duva/persist/rdb"
	"duva/persist/snapstream"
)

// A diskless node loads a snapshot while it is still arriving. A load that is waiting for the network yields to the
// next one, so that a slow or dead leader does not delay other shards.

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

// toLoader lets a loading be sent as a message, which means that more data has arrived and the load can continue.
func (*loading) toLoader() {}

// giveWay suspends a load that has run out of input, once no messages about it are in flight.
func (a *dumpLoader) giveWay() {
	l := a.load
	if l.all > 0 || l.queued {
		return
	}
	a.load, l.starved = nil, false
	l.into.content.(*snapstream.Queue).Notify(func() { a.node.loaderRef.Tell(l) })
	a.next()
}
