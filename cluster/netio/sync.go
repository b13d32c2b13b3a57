package netio

import (
	"cmp"
	"crypto/rand"
	"encoding/hex"
	"fmt"
	"io"
	"time"

	"duva/cluster/importer/importio"
	"duva/cluster/netio/outbound"
	"duva/cluster/node"
)

// The reply to SYNC has one of two forms. If an error occurs partway through, the connection is closed early, which
// redis-cli reports.
//
//	$EOF:<mark> CRLF dump <mark>      the mark has 40 random characters
//	$<length> CRLF dump               for old clients; the dump is staged in a file

// sendSync sends the dump that the client requested. A client that stops reading is disconnected after
// client-write-timeout.
func (c *conn) sendSync(ask node.Sync) {
	if ask.Follows {
		c.sendFeed(ask)
		return
	}
	began, to := time.Now(), &syncOutput{out: &c.out}
	err := c.srv.frameDump(ask, to, func(w io.Writer) error { return c.srv.writeSync(ask, w) })
	switch {
	case err == nil:
		c.srv.log.Info("backup sent", "address", c.remote, "bytes", to.bytes, "took", time.Since(began))
	case to.bytes == 0:
		c.out.write(fmt.Appendf(nil, "-ERR no backup: %v\r\n", err))
	default:
		c.srv.log.Warn("backup download failed", "address", c.remote, "bytes", to.bytes, "error", err)
	}
}

// syncOutput writes to a client. It delays head until the first Write, so that an error reply is still possible until
// then.
type syncOutput struct {
	out   *output
	head  []byte
	bytes int64
}

// Write implements io.Writer.
func (o *syncOutput) Write(b []byte) (int, error) {
	o.out.write(o.head)
	o.out.write(b)
	o.head, o.bytes = nil, o.bytes+int64(len(b))
	return len(b), o.out.err
}

// frameDump sends the output of dump in the form that the client requested.
func (s *Server) frameDump(ask node.Sync, to *syncOutput, dump func(io.Writer) error) error {
	logged := func(w io.Writer) error {
		return dump(io.MultiWriter(w, outbound.NewProgress(s.log, "still sending an RDB file")))
	}
	if ask.Marked {
		return syncMarked(to, logged)
	}
	return s.syncCounted(to, logged)
}

func syncMarked(to *syncOutput, dump func(io.Writer) error) error {
	var random [20]byte
	rand.Read(random[:])
	mark := hex.AppendEncode(nil, random[:])
	to.head = fmt.Appendf(nil, "$EOF:%s\r\n", mark)
	if err := dump(to); err != nil {
		return err
	}
	_, err := to.Write(mark)
	return err
}

func (s *Server) syncCounted(to *syncOutput, dump func(io.Writer) error) error {
	file, err := importio.NewTempFile(s.node.Config().Dir)
	if err != nil {
		return err
	}
	defer file.Remove()
	err = dump(file)
	size, seekErr := file.Seek(0, io.SeekCurrent)
	if err = cmp.Or(err, seekErr); err != nil {
		return err
	}
	to.head = fmt.Appendf(nil, "$%d\r\n", size)
	_, err = io.Copy(to, io.NewSectionReader(file, 0, size))
	return err
}

// writeSync writes this node's libraries and, unless the client asked only for those, its keys. A member of a sharded
// cluster sends only its own share of the keys, because redis-cli --cluster backup asks every master.
func (s *Server) writeSync(ask node.Sync, w io.Writer) (err error) {
	var shards []int
	switch {
	case ask.Functions:
	case s.node.Clustered():
		shards, err = s.node.SyncedShards()
	default:
		_, err = s.writeWhole(s.running, w)
		return err
	}
	if err == nil {
		_, err = s.writeShards(s.running, shards, w)
	}
	return err
}
