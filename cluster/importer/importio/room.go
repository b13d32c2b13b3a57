package importio

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"duva/cache"
	"duva/cluster/cli/assess/estimate"
	"duva/cluster/importer"
	"duva/persist/rdb"
)

// To replace a container or an index, a load first deletes it. A server that is out of memory would accept the deletion
// but reject the new value, so this file checks for free memory in advance.

// mayBeLost is the warning for a load that fails after it has started replacing keys.
const mayBeLost = "keys and indexes that were being replaced may be lost"

// maxNumberLength is the length up to which a string may be stored more compactly as a number.
const maxNumberLength = 20

// checkRoom returns an error if a server is known to have too little memory for a load. A restore with Refuse needs no
// check, because it is rolled back on failure.
func (m *importing) checkRoom(dump *io.SectionReader, creates [][][]byte) error {
	if !m.source.Replace && !m.target.Live && m.skips == nil {
		return nil
	}
	demands := newDemands(m.srv.Node)
	for _, create := range creates {
		demands.of(create[1])
	}
	_, err := m.liveKeys(dump, func(in *rdb.Reader, e rdb.Event) {
		bytes := minBytes(in, &e)
		for _, d := range demands.of(e.Key) {
			d.bytes += bytes
		}
	})
	if err != nil {
		return err
	}
	scarce := map[*demand]room{}
	for _, d := range demands.written {
		r := m.roomFor(d.key)
		if r.full && m.source.Replace {
			return fmt.Errorf("%s is out of memory (OOM): raise maxmemory, or delete keys", r.server)
		}
		if r.limit > 0 && r.policy == "noeviction" && d.bytes > r.free {
			scarce[d] = r
		}
	}
	// Skip the rest on a retry, which writes only some of the keys.
	if len(scarce) == 0 || m.wroteKeys {
		return nil
	}
	if err := m.countExisting(dump, demands); err != nil {
		return err
	}
	for d, r := range scarce {
		for _, other := range demands.written {
			// Count the memory that is freed on other leaders too, because this server may hold replicas of their
			// shards.
			if other != d {
				r.free += max(0, other.freed-other.bytes)
			}
		}
		if err := m.checkDemand(dump, d, r); err != nil {
			return err
		}
	}
	return nil
}

// usageCommand returns the command that measures a key's memory. Unlike EXISTS, it does not count as a keyspace miss.
func usageCommand(key []byte) [][]byte {
	return [][]byte{[]byte("MEMORY"), []byte("USAGE"), key, []byte("SAMPLES"), []byte("0")}
}

// countExisting adjusts the demands (the memory needed on each server) for the existing keys that the load will replace
// or skip. If a server does not answer for a key, the key is assumed to exist with the same size as in the dump.
func (m *importing) countExisting(dump *io.SectionReader, demands *demands) error {
	if !m.source.Replace && m.skips == nil {
		return nil
	}
	var putErr error
	_, err := m.liveKeys(dump, func(in *rdb.Reader, e rdb.Event) {
		servers, offset, bytes := demands.of(e.Key), e.Offset, minBytes(in, &e)
		count := func(old int64, errText string) {
			if errText != "" {
				old = bytes
			}
			for _, d := range servers {
				if m.skips == nil {
					d.freed += old
				} else if old > 0 {
					d.bytes, d.kept = d.bytes-bytes, append(d.kept, offset)
				}
			}
		}
		args := usageCommand(e.Key)
		putErr = cmp.Or(putErr, m.laneFor(args[1:]).put(laneJob{db: e.DB, offset: m.dumpOffset, result: count}, args))
	})
	return cmp.Or(err, putErr, m.waitIdle())
}

// checkDemand returns an error if a demand clearly exceeds the free memory of a server that does not evict.
func (m *importing) checkDemand(dump *io.SectionReader, d *demand, r room) error {
	// Allow 1/16 of maxmemory as slack, because clients, indexes and expiring keys may free some memory during the
	// load.
	const slackShare = 16
	available := min(r.limit, r.free+d.freed)
	need, limit := d.bytes, min(r.limit, available+r.limit/slackShare)
	if need > limit && r.compresses {
		var err error
		if need, err = m.minCompressed(dump, d, r.limit); err != nil {
			return err
		}
	}
	if need <= limit {
		return nil
	}
	return fmt.Errorf("the keys need at least %d bytes at %s, whose maxmemory is %d and leaves %d for them: raise it",
		need, r.server, r.limit, available)
}

// minCompressed compresses a sample of a demand's keys, and returns a low estimate of their total compressed size.
func (m *importing) minCompressed(dump *io.SectionReader, d *demand, limit int64) (int64, error) {
	const sampleShare = 16 // the sample may use 1/16 of maxmemory
	gauge := estimate.NewGauge(limit / sampleShare)
	slices.Sort(d.kept)
	var addErr error
	_, err := m.liveKeys(dump, func(in *rdb.Reader, e rdb.Event) {
		if _, kept := slices.BinarySearch(d.kept, e.Offset); !kept && d.has(e.Key) {
			addErr = cmp.Or(addErr, gauge.Add(in, &e))
		}
	})
	if err := cmp.Or(err, addErr); err != nil {
		return 0, err
	}
	return gauge.MinCompressed()
}

// minBytes returns a lower bound on the uncompressed memory size of e, which must be the reader's current item. The
// dump must already have been checked.
func minBytes(in *rdb.Reader, e *rdb.Event) int64 {
	sum := int64(len(e.Key))
	add := func(text []byte) {
		if len(text) > maxNumberLength {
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

// eachStreamValue visits the field values in a stream element. It skips the field names, which may be stored only once.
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

// room describes a server's memory.
type room struct {
	server      string
	limit, free int64 // maxmemory, and how much of it is unused
	policy      string
	compresses  bool
	full        bool // the server rejects writes; checked only for a load that replaces keys
}

// roomFor asks a key's leader about its memory. A leader that does not answer is treated as unlimited, because the
// lanes will wait for the next leader.
func (m *importing) roomFor(key []byte) room {
	layout := m.srv.Node.RoutedLayout()
	c, err := m.dialLeader(layout.Shard(layout.Slot(key)))
	if err != nil {
		return room{}
	}
	defer c.Close()
	info, _ := c.Ask("INFO", "memory")
	facts := importer.Facts(string(info.Text))
	figure := func(name string) int64 {
		n, _ := strconv.ParseInt(facts[name], 10, 64) // 0 if there was no reply
		return n
	}
	r := room{server: c.Name, limit: figure("maxmemory"), policy: facts["maxmemory_policy"]}
	if r.limit == 0 {
		return r
	}
	r.free = max(0, r.limit-figure("used_memory")+figure("mem_not_counted_for_evict"))
	compression, _ := (&sourceConn{RedisConn: c}).setting("compression") // missing in older releases
	r.compresses = compression == "yes"
	if !m.source.Replace {
		return r
	}
	// Probe with a write inside MULTI, because a full server refuses even to queue one. The transaction never runs,
	// because the connection is closed.
	if _, err = c.Ask("MULTI"); err == nil {
		_, err = c.Ask("SETRANGE", string(key), "0", "")
	}
	r.full = err != nil && strings.Contains(err.Error(), cache.ErrMemory)
	return r
}

// warnOfLossLocked adds mayBeLost to the error of an IMPORT with REPLACE if some of its writes ran out of memory. The
// caller must hold m.mu.
func (m *importing) warnOfLossLocked(err error) error {
	if err == nil || !m.target.Live || !m.source.Replace || strings.Contains(err.Error(), mayBeLost) ||
		!strings.Contains(err.Error()+m.plan.LastError(), cache.ErrMemory) {
		return err
	}
	return fmt.Errorf("memory has run out, so %s: %w", mayBeLost, err)
}
