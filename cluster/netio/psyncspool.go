package netio

import (
	"cmp"
	"context"
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"

	"duva/cluster/importer/importio"
	"duva/cluster/netio/outbound"
)

// feedSpool buffers the feed (the replication stream) on disk until a replica has loaded its dump and caught up.
// Otherwise the writes during a long full sync would exceed client-output-buffer-limit, and the sync would restart
// forever.
//
// It uses at most half of the available disk space. After that, new writes stay in the feed, where that limit applies.
//
// The files are encrypted with a key that only the spool knows, because an in-memory cluster must leave no data on
// disk.
type feedSpool struct {
	queue   *importio.Spool
	cancel  context.CancelFunc
	done    chan struct{} // closed when the spool's goroutine exits
	rest    []byte        // the chunk that the queue rejected; valid once done is closed
	decrypt cipher.Stream // decrypts the queue, followed by the rejected chunk
}

// assumedFree is the free space assumed for a disk that does not report it.
const assumedFree = 1 << 30

// startSpool starts the link's feedSpool, which owns l.reader until stop is called.
func (l *replicaLink) startSpool() *feedSpool {
	n := l.srv.node
	fits := func(waiting int64) bool { return waiting < cmp.Or(n.DiskFree(), assumedFree) }
	encrypt, decrypt := oneTimeCiphers()
	ctx, cancel := context.WithCancel(l.srv.running)
	queue := importio.NewSpool(n.Config().Dir, fits)
	s := &feedSpool{queue: queue, cancel: cancel, done: make(chan struct{}), decrypt: decrypt}
	go func() {
		defer close(s.done)
		for piece := make([]byte, feedPiece); ctx.Err() == nil; {
			read, err := l.reader.Read(piece, nil)
			if err != nil { // the link will get the same error
				return
			}
			encrypt.XORKeyStream(piece, piece[:read])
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

// oneTimeCiphers returns a matching pair of stream ciphers with a fresh random key.
func oneTimeCiphers() (encrypt, decrypt cipher.Stream) {
	var key, counter [aes.BlockSize]byte
	rand.Read(key[:])
	block, _ := aes.NewCipher(key[:]) // fails only for an invalid key length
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

// sendSpool sends everything that the spool has read from the feed, and then closes the spool.
func (l *replicaLink) sendSpool(piece []byte) error {
	s, to := l.spool, &syncOutput{out: &l.out}
	defer s.close()
	for l.client.DisconnectReason() == "" {
		if s.queue.Len() <= int64(len(piece)) {
			s.stop()
		}
		if s.queue.Len() == 0 {
			s.decrypt.XORKeyStream(s.rest, s.rest)
			_, err := to.Write(s.rest)
			return err
		}
		n, err := s.queue.Read(piece)
		if err == nil {
			s.decrypt.XORKeyStream(piece, piece[:n])
			_, err = to.Write(piece[:n])
		}
		if err != nil {
			return err
		}
	}
	return cutOff(l.client.DisconnectReason())
}
