package importio

import (
	"bytes"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"duva/cluster/importer"
	"duva/cluster/netio/outbound"
	"duva/resp"
)

const (
	sourceTimeout = time.Minute // a source that is silent this long is disconnected; it sends PING every 10 s
	ackPeriod     = time.Second // interval between acknowledgements
	sourceBuffer  = 256 << 10   // size of the read buffer
	maxLine       = 64 << 10    // maximum length of a line in the reply to PSYNC
)

// ReconnectPause is the delay between connection attempts. Tests shorten it.
var ReconnectPause = time.Second

// sourceConn is a connection to the source.
type sourceConn struct {
	*outbound.RedisConn
	queued bool // the source has delayed the sync, and its reply to PSYNC is still to come
}

func (m *importing) dial() (*sourceConn, error) {
	c, err := m.server.Dial(m.running)
	if err != nil {
		return nil, err
	}
	return &sourceConn{RedisConn: c}, nil
}

// await reads more input, waiting up to sourceTimeout.
func (c *sourceConn) await() error {
	if len(c.In) == 0 {
		c.In = c.Buf[:0]
	}
	if err := c.Until(time.Now().Add(sourceTimeout)); err != nil {
		return err
	}
	return c.More()
}

// line reads the next non-empty line. The source sends empty lines while it prepares its dump.
func (c *sourceConn) line() (string, error) {
	for {
		if end := bytes.IndexByte(c.In, '\n'); end >= 0 {
			line := strings.TrimSuffix(string(c.In[:end]), "\r")
			if c.In = c.In[end+1:]; line != "" {
				return line, nil
			}
			continue
		}
		if len(c.In) > maxLine {
			return "", errors.New("the source sent something else than a line")
		}
		if err := c.await(); err != nil {
			return "", err
		}
	}
}

// psync requests the source's replication stream from offset onward, and waits for the first byte of the response.
func (c *sourceConn) psync(id string, offset int64, valkey9 bool) error {
	c.Buf = make([]byte, 0, sourceBuffer)
	c.In = c.Buf
	if valkey9 { // otherwise a diskless sync uses an older RDB version, and fails if a hash field has a TTL
		if _, err := c.Ask("REPLCONF", "version", "9.0.0"); err != nil {
			return err
		}
	}
	// Without the eof capability, the source would have to write the dump to its own disk, and would leave it there.
	if _, err := c.Ask("REPLCONF", "capa", "eof", "capa", "psync2", "capa", "duva"); err != nil {
		return err
	}
	if err := c.Send(resp.AppendCommandString(nil, "PSYNC", id, strconv.FormatInt(offset, 10)),
		time.Now().Add(outbound.ConnectTime)); err != nil {
		return err
	}
	return c.await()
}

// answer reads the reply to PSYNC.
func (m *importing) answer(c *sourceConn) (importer.Answer, error) {
	line, err := c.line()
	if err != nil {
		return importer.Answer{}, err
	}
	a, err := importer.ParseAnswer(line)
	m.mu.Lock()
	defer m.mu.Unlock()
	if err == nil {
		m.noteLink(nil)
	}
	return a, err
}

// askDump connects to the source and requests a dump. A diskless source first waits for other replicas, for 5 seconds
// by default, and sends an empty line every second. IMPORT FROM treats such a line as acceptance, because its client
// might otherwise time out.
func (m *importing) askDump() (*sourceConn, error) {
	c, err := m.connect("?", -1)
	if err != nil {
		return nil, err
	}
	if c.queued = bytes.HasPrefix(c.In, []byte("\n")); c.queued {
		return c, nil
	}
	if err := m.beginDump(c); err != nil {
		_ = c.Close()
		return nil, err
	}
	return c, nil
}

// beginDump reads the reply to the PSYNC that askDump sent.
func (m *importing) beginDump(c *sourceConn) error {
	a, err := m.answer(c)
	if err != nil {
		return err
	}
	if a.Continues {
		return errors.New("the source did not begin with a dump")
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.id, m.dumpOffset, m.received, m.handled = a.ID, a.Offset, a.Offset, a.Offset
	m.size, m.got, m.sizeEstimated = 0, 0, false
	return nil
}

// receive stores the dump in a file. If the connection is lost during the transfer, it starts over, which is safe
// because no key has changed yet.
func (m *importing) receive(c *sourceConn) (TempFile, int64, *sourceConn, error) {
	for {
		dump, size, lost, err := m.receiveDump(c)
		if err == nil {
			return dump, size, c, nil
		}
		_ = c.Close()
		if lost {
			err = fmt.Errorf("%w; if this repeats, raise client-output-buffer-limit for replicas at the source, "+
				"or set repl-diskless-sync yes there if it cannot write to its disk", err)
		}
		for c = nil; c == nil; {
			if !lost || !m.interrupted(err) {
				return dump, 0, nil, err
			}
			c, err = m.askDump()
		}
	}
}

// receiveDump makes one attempt to store the dump in a file. lost reports whether err came from the connection or the
// source, so that another attempt may succeed.
func (m *importing) receiveDump(c *sourceConn) (dump TempFile, size int64, lost bool, err error) {
	if c.queued {
		if err := m.beginDump(c); err != nil {
			return dump, 0, true, err
		}
	}
	line, err := c.line()
	if err != nil {
		return dump, 0, true, err
	}
	if mark, ok := strings.CutPrefix(line, markPrefix); ok && len(mark) == markLength {
		return m.receiveDiskless(c, []byte(mark))
	}
	if size, err = importer.ParseSize(line); err != nil {
		return dump, 0, true, err
	}
	if err = importer.Fits(size, m.srv.Node.DiskFree()); err != nil {
		return dump, 0, false, err
	}
	if dump, err = NewTempFile(m.srv.Node.Config().Dir); err != nil {
		return dump, 0, false, err
	}
	for got := int64(0); got < size; {
		if len(c.In) == 0 {
			if err := c.await(); err != nil {
				dump.Remove()
				return dump, 0, true, err
			}
		}
		part := c.In[:min(int64(len(c.In)), size-got)]
		if _, err := dump.WriteAt(part, got); err != nil {
			dump.Remove()
			return dump, 0, false, err
		}
		got += int64(len(part))
		c.In = c.In[len(part):]
		m.mu.Lock()
		m.size, m.got = size, got
		m.mu.Unlock()
	}
	return dump, size, false, nil
}

// interrupted records why the connection to the source was lost, and waits before the next attempt. It returns false if
// the import has ended.
func (m *importing) interrupted(err error) bool {
	m.mu.Lock()
	first := m.err == nil
	m.noteLink(err)
	m.mu.Unlock()
	if first && m.running.Err() == nil {
		m.srv.Log.Warn("import interrupted: connecting again", "source", m.server.Address, "error", err)
	}
	return outbound.Sleep(m.running, ReconnectPause)
}

// connect connects to the source and sends PSYNC.
func (m *importing) connect(id string, offset int64) (*sourceConn, error) {
	c, err := m.dial()
	if err != nil {
		return nil, err
	}
	if err := c.psync(id, offset, m.valkey9); err != nil {
		_ = c.Close()
		return nil, err
	}
	return c, nil
}

// follow copies the stream into the spool. If the connection is lost, it reconnects and resumes at the same offset.
func (m *importing) follow(c *sourceConn) {
	for {
		m.setLink(c)
		outbound.Signal(m.asked) // after a diskless dump, the source sends no writes before the first acknowledgment
		err, lost := m.pull(c)
		m.setLink(nil)
		_ = c.Close()
		if !lost {
			m.fail(err)
			return
		}
		for c = nil; c == nil; {
			if !m.interrupted(err) {
				return
			}
			m.mu.Lock()
			id, from := m.id, m.received+1
			m.mu.Unlock()
			if c, err = m.connect(id, from); err != nil {
				continue
			}
			var a importer.Answer
			if a, err = m.answer(c); err != nil {
				_ = c.Close()
				c = nil
				continue
			}
			if !a.Continues {
				_ = c.Close()
				m.fail(fmt.Errorf("the connection was lost, and the source cannot continue at offset %d: it was restarted, or its repl-backlog-size is too small. "+
					"Delete the copied keys with FLUSHALL, and send IMPORT FROM again", from))
				return
			}
			if a.ID != "" {
				m.mu.Lock()
				m.id = a.ID
				m.mu.Unlock()
			}
			m.srv.Log.Info("import continues", "source", m.server.Address, "offset", from)
		}
	}
}

// pull copies the stream into the spool until an error occurs. lost reports whether err is a connection error.
func (m *importing) pull(c *sourceConn) (err error, lost bool) {
	for {
		if len(c.In) > 0 {
			if _, err := m.stream.Write(c.In); err != nil {
				return fmt.Errorf("%d MB of the source's writes wait: %w", m.stream.Len()>>20, err), false
			}
			m.mu.Lock()
			m.received += int64(len(c.In))
			m.mu.Unlock()
		}
		c.In = nil
		if err := c.await(); err != nil {
			return err, true
		}
	}
}

// setLink sets the connection for acknowledgements. c is nil while there is none.
func (m *importing) setLink(c *sourceConn) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.link = c
}

// ack acknowledges the applied part of the stream once a second, and when the source asks for it.
func (m *importing) ack() {
	tick := time.NewTicker(ackPeriod)
	defer tick.Stop()
	for {
		select {
		case <-m.running.Done():
			return
		case <-m.asked:
		case <-tick.C:
		}
		m.mu.Lock()
		link, applied := m.link, m.appliedLocked()
		m.mu.Unlock()
		if link == nil {
			continue
		}
		_ = link.SetWriteDeadline(time.Now().Add(sourceTimeout))
		// The error can be ignored, because the reader will also see the connection fail.
		_, _ = link.Write(resp.AppendCommandString(nil, "REPLCONF", "ACK", strconv.FormatInt(applied, 10)))
	}
}
