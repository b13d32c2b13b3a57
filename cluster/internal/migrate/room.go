package migrate

import (
	"fmt"
	"io"
	"strconv"
	"strings"

	"duva/cache"
	"duva/cluster/importer"
	"duva/persist/rdb"
)

// To replace a container or an index, a load deletes it first. A server without room accepts only the deletion.

// mayBeLost is part of the errors of a load that has begun to replace.
const mayBeLost = "keys and indexes that were being replaced may be lost"

// longestNumber is the length up to which a text may be stored as a number, in fewer bytes.
const longestNumber = 20

// demand is what a dump needs from one server.
type demand struct {
	key   string // any key in one of the shards that the server leads
	bytes int64  // a lower bound

	compressible int64 // the part of bytes of which compression may leave next to nothing
}

// checkRoom returns an error if a load would replace keys or indexes at a server that is known to lack room for them.
func (m *importing) checkRoom(dump *io.SectionReader, creates [][][]byte) error {
	if !m.source.Replace {
		return nil
	}
	layout := m.srv.Node.RoutedLayout()
	leaders, demands := make([]string, layout.Numbers()), map[string]*demand{}
	for _, shard := range layout.Present() {
		leaders[shard], _ = m.srv.Node.Leader(shard)
	}
	demandFor := func(key []byte) *demand {
		leader := leaders[layout.Shard(layout.Slot(key))]
		if demands[leader] == nil {
			demands[leader] = &demand{key: string(key)}
		}
		return demands[leader]
	}
	for _, create := range creates {
		demandFor(create[1])
	}
	_, err := m.liveKeys(dump, func(in *rdb.Reader, e rdb.Event) { demandFor(e.Key).add(in, &e) })
	for _, d := range demands {
		if err == nil {
			err = m.askRoom(d)
		}
	}
	return err
}

// add counts the item that a reader of a checked dump has just returned.
func (d *demand) add(in *rdb.Reader, e *rdb.Event) {
	bytes := leastBytes(in, e)
	d.bytes += bytes
	if shape := e.Type.Shape(); shape != rdb.Set && shape != rdb.SortedSet {
		d.compressible += bytes - int64(len(e.Key))
	}
}

// leastBytes returns a lower bound for the memory of that item without compression.
func leastBytes(in *rdb.Reader, e *rdb.Event) int64 {
	sum := int64(len(e.Key))
	add := func(text []byte) {
		if len(text) > longestNumber {
			sum += int64(len(text))
		}
	}
	switch shape := e.Type.Shape(); {
	case e.Module != nil, shape == rdb.Stream:
	case shape == rdb.NoContainer:
		add(e.Value)
	default:
		for el, err := in.Element(); err == nil; el, err = in.Element() {
			if el.Deadline == 0 {
				add(el.Text)
				add(el.Value)
			}
		}
	}
	return sum
}

// askRoom returns an error if a server is full, or could not meet a demand even if it were empty. A server that does
// not answer passes, because the lanes wait for the next leader.
func (m *importing) askRoom(d *demand) error {
	layout := m.srv.Node.RoutedLayout()
	c, err := m.dialLeader(layout.Shard(layout.Slot([]byte(d.key))))
	if err != nil {
		return nil
	}
	defer c.Close()
	info, _ := c.Ask("INFO", "memory")
	facts := importer.Facts(string(info.Text))
	limit, _ := strconv.ParseInt(facts["maxmemory"], 10, 64)
	if limit == 0 {
		return nil
	}
	least := d.bytes
	if compression, _ := (&sourceConn{c}).setting("compression"); compression == "yes" { // older releases lack it
		least -= d.compressible
	}
	if least > limit && facts["maxmemory_policy"] == "noeviction" {
		return fmt.Errorf("the keys need at least %d bytes at %s, whose maxmemory is %d: raise it", least, c.Name, limit)
	}
	// A full server refuses to queue a write. The transaction ends with the connection, and never runs.
	_, err = c.Ask("MULTI")
	if err == nil {
		_, err = c.Ask("SETRANGE", d.key, "0", "")
	}
	if err != nil && strings.Contains(err.Error(), cache.ErrMemory) {
		return fmt.Errorf("%s is out of memory (OOM): raise maxmemory, or delete keys", c.Name)
	}
	return nil
}

// warnOfLossLocked adds mayBeLost to an error of an IMPORT with REPLACE, some of whose writes have found no room. The
// caller holds m.mu.
func (m *importing) warnOfLossLocked(err error) error {
	if err == nil || !m.target.Live || !m.source.Replace || strings.Contains(err.Error(), mayBeLost) ||
		!strings.Contains(err.Error()+m.plan.LastError(), cache.ErrMemory) {
		return err
	}
	return fmt.Errorf("memory has run out, so %s: %w", mayBeLost, err)
}
