package netio

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"duva/cluster/netio/outbound"
	"duva/cluster/node"
	"duva/cluster/node/feed"
	"duva/resp"
)

// The reply to PSYNC has one of three forms. The replica sends REPLCONF ACK <offset> once a second.
//
//	+CONTINUE <id> CRLF commands
//	+FULLRESYNC <id> <offset> CRLF, the reply to SYNC, commands
//	-NOMASTERLINK <reason> CRLF                                      the replica tries again

const (
	// replicaTimeout is how long a replica may be silent before its link is closed. A long load does not trigger it,
	// because Redis sends empty lines while it loads a dump.
	replicaTimeout = time.Minute

	// feedPause is the delay after each write that drains the feed (the replication stream), so that each system call
	// carries many commands.
	feedPause = 2 * time.Millisecond

	// busyPause replaces feedPause after a write of at least busyBytes, so that a busy server spends less time waking
	// its replicas.
	busyPause = 6 * time.Millisecond
	busyBytes = 16 << 10

	feedPiece  = 512 << 10 // maximum size of one write
	maxAckSize = 1 << 10   // a longer command from a replica closes its link
)

var (
	errReplicaLeft = errors.New("the replica closed the connection")
	errFeedStopped = errors.New("this server stops")
)

// replicaLink is a replica's connection after PSYNC. The connection's goroutine writes the feed, and a second one reads
// acknowledgements.
type replicaLink struct {
	*conn
	reader *feed.Reader
	spool  *feedSpool // nil for a partial sync
	woken  chan struct{}
	acked  chan struct{} // signaled on each acknowledgement, and closed when the replica's input ends
}

// sendFeed serves a replica until its link ends.
func (c *conn) sendFeed(ask node.Sync) {
	l := &replicaLink{conn: c, woken: make(chan struct{}, 1), acked: make(chan struct{}, 1)}
	c.out.of = nil // disable read-ahead, because the replica's input is no longer passed to the session
	c.client.OnWake(l.interrupt)
	c.srv.replicas.Add(1)
	defer c.srv.replicas.Add(-1)
	err := l.serve(ask)
	if l.reader == nil {
		c.out.write(resp.AppendError(nil, "NOMASTERLINK "+err.Error()))
		return
	}
	l.reader.Close(err)
	if l.spool != nil {
		l.spool.close()
	}
	c.srv.log.Info("Redis replica disconnected", "address", c.remote, "reason", err)
}

// interrupt is the node.Client.OnWake callback. It wakes the writer, and aborts a blocked write if the client is being
// disconnected.
func (l *replicaLink) interrupt() {
	outbound.Signal(l.woken)
	if l.client.DisconnectReason() != "" {
		_ = l.nc.SetWriteDeadline(outbound.Past)
	}
}

// serve runs the link, and returns the error that ended it.
func (l *replicaLink) serve(ask node.Sync) error {
	l.reader = l.client.ResumeFeed()
	full := l.reader == nil
	if full {
		err := l.srv.frameDump(ask, &syncOutput{out: &l.out}, l.writeDump)
		if err != nil {
			return err
		}
	} else {
		l.out.write(fmt.Appendf(nil, "+CONTINUE %s\r\n", l.reader.History))
	}
	l.srv.log.Info("Redis replica connected", "address", l.remote, "full_sync", full, "offset", l.reader.From)
	go func() { // exits when the connection closes
		l.reader.Close(l.readAcks())
		close(l.acked)
	}()
	return l.stream(full && ask.Marked)
}

// writeDump starts a full sync and writes its dump.
func (l *replicaLink) writeDump(to io.Writer) error {
	dump := &announcedDump{link: l, to: trickleWriter{to: to}, attached: make(chan *feed.Reader, 1)}
	err := l.srv.copyParts(func(part func(node.CutPart, func())) bool {
		return l.client.BeginFeed(func(r *feed.Reader) { dump.attached <- r }, part)
	}, dump)
	if err == nil {
		err = dump.to.flush()
	}
	return err
}

// announcedDump is a writer that sends FULLRESYNC before the first part of a dump. It sends something for every later
// part, even an empty one, so that the replica does not time out while the graph of a vector set is computed. That is
// an empty line until the file begins to be sent, and then at least one of its bytes.
type announcedDump struct {
	link     *replicaLink
	to       trickleWriter
	attached chan *feed.Reader
}

// Write implements io.Writer.
func (d *announcedDump) Write(part []byte) (int, error) {
	l := d.link
	if l.reader == nil {
		l.reader = <-d.attached
		l.spool = l.startSpool()
		l.out.write(fmt.Appendf(nil, "+FULLRESYNC %s %d\r\n", l.reader.History, l.reader.From))
	} else if !d.to.begun || !l.client.Sync().Marked {
		l.out.write([]byte("\n"))
	}
	if l.out.err != nil {
		return 0, l.out.err
	}
	return d.to.Write(part)
}

// stream sends the feed. After a dump that is terminated by an EOF mark (see sync.go), it first waits for an
// acknowledgement, because Redis looks for the mark only at the end of its input.
func (l *replicaLink) stream(loading bool) error {
	piece, wake := make([]byte, feedPiece), func() { outbound.Signal(l.woken) }
	for loading && l.client.DisconnectReason() == "" {
		select {
		case <-l.acked:
			loading = false
		case <-l.woken:
		}
	}
	if l.spool != nil {
		if err := l.sendSpool(piece); err != nil {
			return err
		}
	}
	for l.client.DisconnectReason() == "" {
		stopping := l.srv.stopping.Load()
		last := stopping && l.srv.count.Load() <= l.srv.replicas.Load() // only replicas are left, so no more writes
		n, err := l.reader.Read(piece, wake)
		l.out.write(piece[:n])
		switch {
		case err != nil:
			return err
		case l.out.err != nil:
			return l.out.err
		case n == len(piece):
		case last:
			return errFeedStopped
		case n >= busyBytes:
			time.Sleep(busyPause)
		case n > 0 || stopping:
			time.Sleep(feedPause)
		default:
			<-l.woken
		}
	}
	return cutOff(l.client.DisconnectReason())
}

// readAcks reads the replica's input until an error occurs. Like Redis, it never replies.
func (l *replicaLink) readAcks() error {
	var input resp.Parser
	input.SetLimits(resp.Limits{MaxBulk: maxAckSize})
	for input.Buffered() <= maxAckSize {
		_ = l.nc.SetReadDeadline(time.Now().Add(replicaTimeout))
		n, err := l.nc.Read(input.Buffer())
		if errors.Is(err, io.EOF) {
			return errReplicaLeft
		}
		if err == nil {
			input.Filled(n)
			err = l.takeAcks(&input)
		}
		if err != nil {
			return err
		}
	}
	return errors.New("the replica sent a long command instead of REPLCONF ACK")
}

func (l *replicaLink) takeAcks(input *resp.Parser) error {
	for {
		args, err := input.Next()
		if args == nil {
			return err
		}
		if len(args) > 2 && strings.EqualFold(string(args[0]), "replconf") &&
			strings.EqualFold(string(args[1]), "ack") {
			offset, _ := resp.ParseInt(args[2])
			l.reader.Acknowledge(offset)
			outbound.Signal(l.acked)
		}
	}
}
