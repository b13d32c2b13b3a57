package importio

import (
	"errors"
	"fmt"
	"strconv"
	"time"

	"duva/cache/timeseries"
	"duva/cluster/importer"
	"duva/cluster/netio/outbound"
	"duva/cluster/origin"
	"duva/persist/rdb"
	"duva/resp"
)

// copyBatchSize is the number of keys fetched in one request to the source.
const copyBatchSize = 128

// copyKeys copies the current values of keys from the source. The argument read is the command to use, readDump or
// readText. sourceTimeout applies to each key separately. A value of an unknown type causes an error, with two
// exceptions: if the target has SkipUnknown, the key is deleted locally (see leaveOut), and otherwise force leaves it
// unchanged.
func (m *importing) copyKeys(c *sourceConn, read string, keys []importer.Key, force bool) error {
	series, err := m.copyValues(c, read, keys, force)
	if err != nil {
		return err
	}
	return m.copyLinked(c, series, force)
}

// copyValues is copyKeys without the compaction rules. It returns the keys that are time series.
func (m *importing) copyValues(
	c *sourceConn, read string, keys []importer.Key, force bool,
) (series []importer.Key, _ error) {
	c.Out = c.Out[:0]
	for _, key := range keys {
		c.Out = resp.AppendCommandString(c.Out, "SELECT", strconv.Itoa(key.DB))
		c.Out = outbound.AppendFetch(c.Out, read, []byte(key.Name))
	}
	deadline := func() time.Time { return time.Now().Add(sourceTimeout) }
	if err := c.Send(c.Out, deadline()); err != nil {
		return nil, err
	}
	var documents []importer.Key // keys to fetch again with readText
	for _, key := range keys {
		if err := c.Until(deadline()); err != nil {
			return nil, err
		}
		if _, err := c.Reply(); err != nil {
			return nil, err
		}
		found, keyErr, err := c.ReadFetch()
		if err != nil {
			return nil, err
		}
		if read == readText {
			found, keyErr = asDump(found, keyErr)
		}
		if err = keyErr; err == nil {
			err = m.copyKey(key, found)
		}
		if err == nil && rdb.PayloadTypeName(found.Dump) == timeseries.Type.Name {
			series = append(series, key)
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
			return nil, fmt.Errorf("key %.100q: %w; FINISH FORCE leaves out its last writes", key.Name, errors.Unwrap(err))
		case err != nil:
			return nil, fmt.Errorf("key %.100q: %w", key.Name, err)
		}
	}
	c.Tidy()
	if len(documents) > 0 {
		return series, m.copyKeys(c, readText, documents, force)
	}
	return series, nil
}

// copyKey sets a key to the value found on the source, or deletes it if there is none.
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
	if err := m.target.CheckPayload(found.Dump); err != nil {
		return err
	}
	d, err := importer.NewCopy(key.DB, name, found.Dump, deadline)
	if err != nil {
		return err
	}
	m.copied(key)
	return m.create(d, m.put, nil)
}

// copied removes a key from the set of keys to copy. Call it before sending the commands that copy the key, because a
// failure adds the key back.
func (m *importing) copied(key importer.Key) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.plan.Copied(key)
}
