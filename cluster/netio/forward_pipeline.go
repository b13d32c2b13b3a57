package netio

import (
	"context"
	"fmt"
	"net"
	"time"

	"duva/cluster/netio/outbound"
)

const (
	// A line is a connection that forwards a client's commands to another node. It delivers the replies once it has
	// collected pieceBytes of them, and then reads no more until Receive is called.
	pieceBytes = 64 << 10

	// timePerCommand extends forwardTime for each command of a pipeline, because each may have to wait for an origin.
	timePerCommand = 100 * time.Millisecond
)

// Send sends a pipeline that has n replies, and reads the first chunk of replies into the commands buffer.
func (l *line) Send(proto int8, commands []byte, n int, received func(piece []byte, sent bool, err error)) {
	l.step(commands[:0], forwardTimeOf(commands), n, received, func(ctx context.Context) error {
		err := l.connect(ctx, proto)
		if err != nil {
			return err
		}
		defer outbound.Interrupt(ctx, l.relay.conn)()
		if err := l.relay.speak(proto); err != nil { // the client may have switched protocols since its WATCH
			l.drop()
			return err
		}
		l.unread = outbound.Replies{Left: n}
		_, err = l.relay.conn.Write(commands)
		return err
	})
}

// Receive appends the next chunk of replies to buffer.
func (l *line) Receive(buffer []byte, received func(piece []byte, sent bool, err error)) {
	l.step(buffer, forwardTime, l.unread.Left, received, func(context.Context) error { return nil })
}

// step starts a goroutine that calls begin and then reads one chunk of the n outstanding replies.
func (l *line) step(piece []byte, limit time.Duration, n int, received func([]byte, bool, error),
	begin func(context.Context) error) {
	p := l.peers
	if p.running.Err() != nil {
		received(piece, l.unread.Left > 0, net.ErrClosed)
		return
	}
	p.wg.Go(func() {
		ctx, cancel := context.WithTimeout(p.patienceWith(l.address), limit+time.Duration(n-1)*timePerCommand)
		defer cancel()
		l.mu.Lock()
		err := begin(ctx)
		sent := l.unread.Left > 0
		if err == nil {
			piece, err = l.readPiece(ctx, piece)
		}
		l.mu.Unlock()
		if err != nil {
			err = fmt.Errorf("%s: %w", l.address, reasonOf(err))
		}
		received(piece, sent, err)
	})
}

// readPiece appends the next chunk of replies. After the last chunk, the connection is released for other clients. The
// caller must hold l.mu.
func (l *line) readPiece(ctx context.Context, piece []byte) (_ []byte, err error) {
	if l.relay == nil {
		return piece, net.ErrClosed
	}
	stop := outbound.Interrupt(ctx, l.relay.conn)
	for full := len(piece) + pieceBytes; l.unread.Left > 0 && len(piece) < full && err == nil; {
		piece, err = l.unread.Append(piece, l.relay.conn)
	}
	switch {
	case !stop() || err != nil:
		l.drop()
	case l.unread.Left == 0:
		l.peers.keepRelay(l.relay)
		l.relay = nil
	}
	return piece, err
}
