package importio

import (
	"errors"
	"fmt"
	"strconv"
	"time"

	"duva/cluster/importer"
	"duva/cluster/internal/outbound"
	"duva/cluster/origin"
	"duva/persist/rdb"
	"duva/resp"
)

// copiedAtOnce is the number of keys in one request to the source.
const copiedAtOnce = 128

// copyKeys copies the present values of some keys. read is readDump or readText. The source has sourceSilence for each
// key. With force it leaves a key as it is here if this server cannot hold its value.
func (m *importing) copyKeys(c *sourceConn, read string, keys []importer.Key, force bool) error {
	c.Out = c.Out[:0]
	for _, key := range keys {
		c.Out = resp.AppendCommandString(c.Out, "SELECT", strconv.Itoa(key.DB))
		c.Out = outbound.AppendFetch(c.Out, read, []byte(key.Name))
	}
	deadline := func() time.Time { return time.Now().Add(sourceSilence) }
	if err := c.Send(c.Out, deadline()); err != nil {
		return err
	}
	var documents []importer.Key // that need readText
	for _, key := range keys {
		if err := c.Until(deadline()); err != nil {
			return err
		}
		if _, err := c.Reply(); err != nil {
			return err
		}
		found, fault, err := c.ReadFetch()
		if err != nil {
			return err
		}
		if read == readText {
			found, fault = asDump(found, fault)
		}
		if err = fault; err == nil {
			err = m.copyKey(key, found)
		}
		if errors.Is(err, rdb.ErrType) && m.target.SkipUnknown {
			err = m.leaveOut(key)
		}
		switch {
		case errors.Is(err, importer.ErrBinaryJSON):
			documents = append(documents, key)
		case errors.Is(err, rdb.ErrType) && force:
			m.srv.Log.Warn("import skipped the latest writes to a key", "key", key.Name, "error", err)
			m.copied(key)
		case errors.Is(err, rdb.ErrType):
			return fmt.Errorf("key %.100q: %w; FINISH FORCE leaves out its last writes", key.Name, errors.Unwrap(err))
		case err != nil:
			return fmt.Errorf("key %.100q: %w", key.Name, err)
		}
	}
	c.Tidy()
	if len(documents) > 0 {
		return m.copyKeys(c, readText, documents, force)
	}
	return nil
}

// copyKey gives a key the value that it has at the source.
func (m *importing) copyKey(key importer.Key, found origin.Found) error {
	name := []byte(key.Name)
	if !found.Exists {
		m.copied(key)
		return m.put(key.DB, [][]byte{[]byte("DEL"), name})
	}
	deadline := int64(0)
	if found.TTL > 0 {
		deadline = time.Now().Add(found.TTL).UnixMilli()
	}
	d, err := importer.NewCopy(key.DB, name, found.Dump, deadline)
	if err != nil {
		return err
	}
	m.copied(key)
	return m.create(d, m.put, nil)
}

// copied takes a key from those that are aside. Call it before the commands that copy the key: if they fail,
// it returns there.
func (m *importing) copied(key importer.Key) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.plan.Copied(key)
}
