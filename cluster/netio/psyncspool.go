package netio

import (
	"cmp"
	"context"
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"

	"duva/cluster/internal/importio"
	"duva/cluster/internal/outbound"
)

// feedSpool moves the feed to the disk until a replica has loaded its dump and caught up. Otherwise the writes during a
// long full sync would exceed client-output-buffer-limit, and the sync would begin again for ever.
//
// It takes half of the free space at most. Then further writes stay in the feed, where that limit applies.
//
// The files are encrypted with a key that only the spool knows, because a cluster in memory must leave no data on disk.
type feedSpool struct {
	queue  *importio.Spool
	cancel context.CancelFunc
	done   chan struct{} // closed when its goroutine has ended
	rest   []byte        // the piece that the queue has refused; valid after done
	reveal cipher.Stream // decrypts the queue, and then rest
}

// assumedFree stands for the free bytes of a disk that does not tell them.
const assumedFree = 1 << 30

// startSpool starts the feedSpool of a link. It owns the reader until stop.
func (l *replicaLink) startSpool() *feedSpool {
	n := l.srv.node
	fits := func(waiting int64) bool { return waiting < cmp.Or(n.DiskFree(), assumedFree) }
	conceal, reveal := oneTimeCiphers()
	ctx, cancel := context.WithCancel(l.srv.running)
	queue := importio.NewSpool(n.Config().Dir, fits)
	s := &feedSpool{queue: queue, cancel: cancel, done: make(chan struct{}), reveal: reveal}
	go func() {
		defer close(s.done)
		for piece := make([]byte, feedPiece); ctx.Err() == nil; {
			read, err := l.reader.Read(piece, nil)
			if err != nil { // the link gets the same error
				return
			}
			conceal.XORKeyStream(piece, piece[:read])
			if _, err := s.queue.Write(piece[:read]); err != nil {
				s.rest = piece[:read]
				l.srv.log.Info("buffering further writes to a Redis replica in memory",
					"address", l.remote, "reason", err)
				return
			}
			if read < len(piece) {
				outbound.Sleep(ctx, busyPause)
			}
		}
	}()
	return s
}

// oneTimeCiphers returns the two ends of a stream that is encrypted with a new key.
func oneTimeCiphers() (conceal, reveal cipher.Stream) {
	var key, counter [aes.BlockSize]byte
	rand.Read(key[:])
	block, _ := aes.NewCipher(key[:]) // only a key of a wrong length fails
	return cipher.NewCTR(block, counter[:]), cipher.NewCTR(block, counter[:])
}

func (s *feedSpool) stop() {
	s.cancel()
	<-s.done
}

func (s *feedSpool) close() {
	s.stop()
	s.queue.Close()
}

// sendSpool sends all that the spool has taken from the reader, and closes it.
func (l *replicaLink) sendSpool(piece []byte) error {
	s, to := l.spool, &syncOutput{out: &l.out}
	defer s.close()
	for l.client.DisconnectReason() == "" {
		if s.queue.Len() <= int64(len(piece)) {
			s.stop()
		}
		if s.queue.Len() == 0 {
			s.reveal.XORKeyStream(s.rest, s.rest)
			_, err := to.Write(s.rest)
			return err
		}
		n, err := s.queue.Read(piece)
		if err == nil {
			s.reveal.XORKeyStream(piece, piece[:n])
			_, err = to.Write(piece[:n])
		}
		if err != nil {
			return err
		}
	}
	return cutOff(l.client.DisconnectReason())
}
