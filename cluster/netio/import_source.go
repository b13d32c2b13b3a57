package netio

import (
	"bytes"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"duva/cluster/importer"
	"duva/resp"
)

const (
	sourceSilence = time.Minute // a source that sends nothing for so long is lost; it sends a PING every 10 s
	ackPeriod     = time.Second // between two acknowledgements
	sourceBuffer  = 256 << 10   // bytes that are read at once
	mostLine      = 64 << 10    // bytes of a reply to PSYNC
)

// sourceAgain is the pause between two attempts to connect. The tests shorten it.
var sourceAgain = time.Second

// line reads a line that is not empty. The source sends empty ones while it prepares its dump.
func (c *redisConn) line() (string, error) {
	for {
		if end := bytes.IndexByte(c.in, '\n'); end >= 0 {
			line := strings.TrimSuffix(string(c.in[:end]), "\r")
			if c.in = c.in[end+1:]; line != "" {
				return line, nil
			}
			continue
		}
		if len(c.in) > mostLine {
			return "", errors.New("the source sent something else than a line")
		}
		if err := c.until(time.Now().Add(sourceSilence)); err != nil {
			return "", err
		}
		if err := c.more(); err != nil {
			return "", err
		}
	}
}

// psync asks for the history of the source from an offset on. Without the capability eof, the source announces the size of its
// dump, and begins at once instead of waiting for other replicas.
func (c *redisConn) psync(id string, offset int64) (a importer.Answer, err error) {
	c.buf = make([]byte, 0, sourceBuffer)
	c.in = c.buf
	if _, err := c.ask("REPLCONF", "capa", "psync2"); err != nil {
		return a, err
	}
	if err := c.send(resp.AppendCommandString(nil, "PSYNC", id, strconv.FormatInt(offset, 10)), time.Now().Add(originConnect)); err != nil {
		return a, err
	}
	line, err := c.line()
	if err != nil {
		return a, err
	}
	return importer.ParseAnswer(line)
}

// askDump connects to the source and asks for a dump.
func (m *importing) askDump() (*redisConn, error) {
	c, a, err := m.connect("?", -1)
	if err != nil {
		return nil, err
	}
	if a.Continues {
		c.close()
		return nil, errors.New("the source did not begin with a dump")
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.id, m.first, m.received, m.handled, m.size, m.got = a.ID, a.Offset, a.Offset, a.Offset, 0, 0
	return c, nil
}

// receive stores the dump in a file. If the connection is lost meanwhile, it begins again, for no key has changed yet.
func (m *importing) receive(c *redisConn) (spoolFile, int64, *redisConn, error) {
	for {
		dump, size, lost, err := m.receiveDump(c)
		if err == nil {
			return dump, size, c, nil
		}
		c.close()
		for c = nil; c == nil; {
			if !lost || !m.interrupted(err) {
				return dump, 0, nil, err
			}
			c, err = m.askDump()
		}
	}
}

// receiveDump stores a dump in a file. lost reports whether the error belongs to the connection.
func (m *importing) receiveDump(c *redisConn) (dump spoolFile, size int64, lost bool, err error) {
	line, err := c.line()
	if err != nil {
		return dump, 0, true, err
	}
	if size, err = importer.ParseSize(line); err != nil {
		return dump, 0, true, err
	}
	if err = importer.Fits(size, m.srv.node.DiskFree()); err != nil {
		return dump, 0, false, err
	}
	if dump, err = newSpoolFile(m.srv.node.Config().Dir); err != nil {
		return dump, 0, false, err
	}
	for got := int64(0); got < size; {
		if len(c.in) == 0 {
			c.in = c.buf[:0]
			if err = c.until(time.Now().Add(sourceSilence)); err == nil {
				err = c.more()
			}
			if err != nil {
				dump.close()
				return dump, 0, true, err
			}
		}
		part := c.in[:min(int64(len(c.in)), size-got)]
		if _, err := dump.WriteAt(part, got); err != nil {
			dump.close()
			return dump, 0, false, err
		}
		got += int64(len(part))
		c.in = c.in[len(part):]
		m.mu.Lock()
		m.size, m.got = size, got
		m.mu.Unlock()
	}
	return dump, size, false, nil
}

// interrupted notes why the connection to the source was lost, and waits before the next attempt. It returns false if the import
// has ended.
func (m *importing) interrupted(err error) bool {
	m.mu.Lock()
	first := m.fault == nil
	if !m.over() {
		m.fault = err
	}
	m.mu.Unlock()
	if first && m.running.Err() == nil {
		m.srv.log.Warn("import interrupted: connecting again", "source", m.server.address, "error", err)
	}
	return sleep(m.running, sourceAgain)
}

// connect connects to the source and asks for its history.
func (m *importing) connect(id string, offset int64) (*redisConn, importer.Answer, error) {
	c, err := m.server.connect()
	if err != nil {
		return nil, importer.Answer{}, err
	}
	a, err := c.psync(id, offset)
	if err != nil {
		c.close()
		return nil, a, err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if !m.over() {
		m.fault = nil
	}
	return c, a, nil
}

// follow moves the stream into the spool. If the connection is lost, it continues at the same offset.
func (m *importing) follow(c *redisConn) {
	for {
		m.setLink(c)
		err, lost := m.pull(c)
		m.setLink(nil)
		c.close()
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
			var a importer.Answer
			if c, a, err = m.connect(id, from); err != nil {
				continue
			}
			if !a.Continues {
				c.close()
				m.fail(fmt.Errorf("the connection was lost, and the source cannot continue at offset %d: it was restarted, or its repl-backlog-size is too small. "+
					"Delete the copied keys with FLUSHALL, and send IMPORT FROM again", from))
				return
			}
			if a.ID != "" {
				m.mu.Lock()
				m.id = a.ID
				m.mu.Unlock()
			}
			m.srv.log.Info("import continues", "source", m.server.address, "offset", from)
		}
	}
}

// pull moves the stream into the spool until an error. lost reports whether the error belongs to the connection.
func (m *importing) pull(c *redisConn) (err error, lost bool) {
	for {
		if len(c.in) > 0 {
			if _, err := m.stream.Write(c.in); err != nil {
				return err, false
			}
			m.mu.Lock()
			m.received += int64(len(c.in))
			m.mu.Unlock()
		}
		c.in = c.buf[:0]
		if err := c.SetReadDeadline(time.Now().Add(sourceSilence)); err != nil {
			return err, true
		}
		if m.running.Err() != nil {
			return m.running.Err(), true // SetReadDeadline may have replaced the deadline that ends the connection
		}
		if err := c.more(); err != nil {
			return err, true
		}
	}
}

// setLink sets the connection for acknowledgements; nil: there is none.
func (m *importing) setLink(c *redisConn) {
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
		_ = link.SetWriteDeadline(time.Now().Add(sourceSilence))
		// After an error the reader notices the end of the connection, too.
		_, _ = link.Write(resp.AppendCommandString(nil, "REPLCONF", "ACK", strconv.FormatInt(applied, 10)))
	}
}
