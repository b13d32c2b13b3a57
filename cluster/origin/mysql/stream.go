package mysql

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"duva/cluster/netio/outbound"
	"duva/cluster/origin/driver"
	"duva/cluster/origin/mysql/binlog"
	"duva/cluster/origin/mysql/mywire"
)

const (
	silenceTimeout = 20 * time.Second // a stream that is silent for this long is dead

	// streamSettings request checksums as in the binlog files, a heartbeat every second, and MariaDB's GTIDs. The
	// server drops a reader that stalls for 10 seconds. We don't request semi-synchronous replication, so no commit
	// waits for the stream or counts it as a replica.
	streamSettings = `SET @master_binlog_checksum = @@global.binlog_checksum,
@source_binlog_checksum = @@global.binlog_checksum, @master_heartbeat_period = 1000000000,
@source_heartbeat_period = 1000000000, @mariadb_slave_capability = 4, @slave_uuid = UUID(), @replica_uuid = UUID(),
net_write_timeout = 10`
)

// stream is a connection on which the server sends its binlog. Only interrupt and Close may run concurrently with read.
type stream struct {
	*outbound.Conn
	owner       *conn // owns the socket
	decoder     *binlog.Decoder
	position    uint64    // how far the binlog has been read, excluding any open transaction
	heard       time.Time // when input last arrived
	continued   bool      // the next frame continues an event
	interrupted atomic.Bool
}

// startStream requests the binlog from the given position. A new reader evicts any other with the same UUID (MySQL) or
// server ID (MariaDB), so we pick a random ID that is higher than IDs based on counters or IPv4 addresses.
func (c *conn) startStream(from place) (*stream, error) {
	deadline := time.Now().Add(outbound.ConnectTime)
	if err := c.exec(deadline, streamSettings); err != nil {
		return nil, err
	}
	c.In = nil
	s := &stream{
		Conn: c.Wire(), owner: c, decoder: binlog.NewDecoder(from.position), position: from.position, heard: time.Now(),
	}
	return s, c.command(binlog.Dump(from.file, from.position, rand.Uint32()|0xe000_0000), deadline)
}

// interrupt makes the current or next call to read return.
func (s *stream) interrupt() {
	s.interrupted.Store(true)
	_ = s.SetReadDeadline(outbound.Past)
}

// read waits for input, and returns the transactions that end in it. more has the same meaning as in
// driver.Source.Read.
func (s *stream) read(tables func() *binlog.Tables) (ended []binlog.Transaction, more bool, err error) {
	if err := s.Until(s.heard.Add(silenceTimeout)); err != nil || s.interrupted.Swap(false) {
		return nil, false, err
	}
	more, err = driver.ReadStream(s.Conn, func(in []byte) (used int, err error) {
		s.heard = time.Now()
		ended, used, err = s.decode(in, tables())
		return used, err
	})
	if errors.Is(err, outbound.ErrNoAnswer) && time.Since(s.heard) < silenceTimeout {
		err = nil
	}
	return ended, more, err
}

// decode decodes the complete frames in the input. It only uses an event's first frame, which holds up to 16 MB.
func (s *stream) decode(in []byte, tables *binlog.Tables) (ended []binlog.Transaction, used int, err error) {
	const header, full = 4, 1<<24 - 1
	for len(in) >= used+header {
		size := int(binary.LittleEndian.Uint32(in[used:]) & full)
		if len(in) < used+header+size {
			break
		}
		frame, skip := in[used+header:][:size], s.continued
		used, s.continued = used+header+size, size == full
		switch {
		case skip:
			continue
		case size > 0 && frame[0] == 0xff:
			return nil, used, fmt.Errorf("read the binlog: %w", mywire.ParseError(frame))
		case size == 0 || frame[0] != 0:
			return nil, used, outbound.ErrClosed
		}
		t, err := s.decoder.Decode(frame[1:], tables)
		if err != nil {
			return nil, used, err
		}
		if t.End != 0 {
			ended, s.position = append(ended, t), t.End
		}
	}
	return ended, used, nil
}
