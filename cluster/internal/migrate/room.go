package migrate

import (
	"cmp"
	"fmt"
	"io"
	"strconv"
	"strings"

	"duva/cache"
	"duva/cluster/importer"
	"duva/cluster/internal/assess/estimate"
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
	bytes int64  // a lower bound without compression

	has func(key []byte) bool // reports whether the server leads the shard of a key
}

// checkRoom returns an error if a server is known to lack room for a load that would replace keys or indexes, or for an
// import. Other restores change no existing key, and are undone or can be continued.
func (m *importing) checkRoom(dump *io.SectionReader, creates [][][]byte) error {
	if !m.source.Replace && !m.target.Live {
		return nil
	}
	layout := m.srv.Node.RoutedLayout()
	leaders, demands := make([]string, layout.Numbers()), map[string]*demand{}
	for _, shard := range layout.Present() {
		leaders[shard], _ = m.srv.Node.Leader(shard)
	}
	leaderOf := func(key []byte) string { return leaders[layout.Shard(layout.Slot(key))] }
	demandFor := func(key []byte) *demand {
		leader := leaderOf(key)
		if demands[leader] == nil {
			demands[leader] = &demand{key: string(key), has: func(k []byte) bool { return leaderOf(k) == leader }}
		}
		return demands[leader]
	}
	for _, create := range creates {
		demandFor(create[1])
	}
	_, err := m.liveKeys(dump, func(in *rdb.Reader, e rdb.Event) { demandFor(e.Key).bytes += leastBytes(in, &e) })
	for _, d := range demands {
		if err == nil {
			err = m.askRoom(dump, d)
		}
	}
	return err
}

// leastCompressed measures a sample of the keys of a demand with the codec, and returns the lower end of its estimate.
func (m *importing) leastCompressed(dump *io.SectionReader, d *demand, limit int64) (int64, error) {
	const sampleShare = 16 // of maxmemory
	gauge := estimate.NewGauge(limit / sampleShare)
	var damage error
	_, err := m.liveKeys(dump, func(in *rdb.Reader, e rdb.Event) {
		if d.has(e.Key) {
			damage = cmp.Or(damage, gauge.Add(in, &e))
		}
	})
	if err := cmp.Or(err, damage); err != nil {
		return 0, err
	}
	return gauge.LeastCompressed()
}

// leastBytes returns a lower bound for the memory, without compression, of the item that a reader of a checked dump has
// just returned.
func leastBytes(in *rdb.Reader, e *rdb.Event) int64 {
	sum := int64(len(e.Key))
	add := func(text []byte) {
		if len(text) > longestNumber {
			sum += int64(len(text))
		}
	}
	switch shape := e.Type.Shape(); {
	case e.Module != nil:
	case shape == rdb.Stream:
		for el, err := in.Element(); err == nil; el, err = in.Element() {
			eachStreamValue(&el, add)
		}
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

// eachStreamValue visits the values in an element of a stream. The names of the fields may be stored only once.
func eachStreamValue(el *rdb.Element, visit func([]byte)) {
	if el.Text[0] != rdb.StreamNode {
		return
	}
	for entry := range rdb.StreamEntries(el) {
		for i := 2; i < len(entry); i += 2 {
			visit(entry[i])
		}
	}
}

// askRoom returns an error if a server is full, or could not meet a demand even if it were empty. A server that does
// not answer passes, because the lanes wait for the next leader.
func (m *importing) askRoom(dump *io.SectionReader, d *demand) error {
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
	if least := d.bytes; least > limit && facts["maxmemory_policy"] == "noeviction" {
		if compression, _ := (&sourceConn{c}).setting("compression"); compression == "yes" { // older releases lack it
			if least, err = m.leastCompressed(dump, d, limit); err != nil {
				return err
			}
		}
		if least > limit {
			return fmt.Errorf("the keys need at least %d bytes at %s, whose maxmemory is %d: raise it", least, c.Name, limit)
		}
	}
	if !m.source.Replace {
		return nil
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
