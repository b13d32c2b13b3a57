package importio

import (
	"cmp"
	"fmt"
	"io"
	"slices"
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

// checkRoom returns an error if a server is known to lack room for a load. A restore with Refuse needs no check,
// because it is undone after a failure.
func (m *importing) checkRoom(dump *io.SectionReader, creates [][][]byte) error {
	if !m.source.Replace && !m.target.Live && m.skips == nil {
		return nil
	}
	demands := newDemands(m.srv.Node)
	for _, create := range creates {
		demands.of(create[1])
	}
	_, err := m.liveKeys(dump, func(in *rdb.Reader, e rdb.Event) {
		bytes := leastBytes(in, &e)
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
	if len(scarce) == 0 || m.changes { // a further attempt writes only some keys
		return nil
	}
	if err := m.countExisting(dump, demands); err != nil {
		return err
	}
	for d, r := range scarce {
		for _, other := range demands.written {
			if other != d { // the server may follow shards that shrink
				r.free += max(0, other.freed-other.bytes)
			}
		}
		if err := m.checkDemand(dump, d, r); err != nil {
			return err
		}
	}
	return nil
}

// usageCommand returns the command that measures a key. Unlike EXISTS, it counts no miss.
func usageCommand(key []byte) [][]byte {
	return [][]byte{[]byte("MEMORY"), []byte("USAGE"), key, []byte("SAMPLES"), []byte("0")}
}

// countExisting corrects the demands for the keys that the load replaces or skips. A key about which its server gives
// no answer counts as existing, with the same size.
func (m *importing) countExisting(dump *io.SectionReader, demands *demands) error {
	if !m.source.Replace && m.skips == nil {
		return nil
	}
	var ended error
	_, err := m.liveKeys(dump, func(in *rdb.Reader, e rdb.Event) {
		servers, offset, bytes := demands.of(e.Key), e.Offset, leastBytes(in, &e)
		count := func(old int64, fault string) {
			if fault != "" {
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
		ended = cmp.Or(ended, m.laneFor(args[1:]).put(laneJob{db: e.DB, offset: m.first, result: count}, args))
	})
	return cmp.Or(err, ended, m.idle())
}

// checkDemand returns an error if a demand clearly exceeds the room of a server that evicts nothing.
func (m *importing) checkDemand(dump *io.SectionReader, d *demand, r room) error {
	const doubtShare = 16 // of maxmemory; clients, indexes and keys that expire may free some memory meanwhile
	available := min(r.limit, r.free+d.freed)
	least, most := d.bytes, min(r.limit, available+r.limit/doubtShare)
	if least > most && r.compresses {
		var err error
		if least, err = m.leastCompressed(dump, d, r.limit); err != nil {
			return err
		}
	}
	if least <= most {
		return nil
	}
	return fmt.Errorf("the keys need at least %d bytes at %s, whose maxmemory is %d and leaves %d for them: raise it",
		least, r.server, r.limit, available)
}

// leastCompressed measures a sample of the keys of a demand with the codec, and returns the lower end of its estimate.
func (m *importing) leastCompressed(dump *io.SectionReader, d *demand, limit int64) (int64, error) {
	const sampleShare = 16 // of maxmemory
	gauge := estimate.NewGauge(limit / sampleShare)
	slices.Sort(d.kept)
	var damage error
	_, err := m.liveKeys(dump, func(in *rdb.Reader, e rdb.Event) {
		if _, kept := slices.BinarySearch(d.kept, e.Offset); !kept && d.has(e.Key) {
			damage = cmp.Or(damage, gauge.Add(in, &e))
		}
	})
	if err := cmp.Or(err, damage); err != nil {
		return 0, err
	}
	return gauge.MinCompressed()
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

// room describes the memory of a server.
type room struct {
	server      string
	limit, free int64 // maxmemory, and its unused part
	policy      string
	compresses  bool
	full        bool // it refuses writes; only a load that replaces asks for this
}

// roomFor asks the leader of a key. One that does not answer has no limit, because the lanes wait for the next leader.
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
		n, _ := strconv.ParseInt(facts[name], 10, 64) // 0 without an answer
		return n
	}
	r := room{server: c.Name, limit: figure("maxmemory"), policy: facts["maxmemory_policy"]}
	if r.limit == 0 {
		return r
	}
	r.free = max(0, r.limit-figure("used_memory")+figure("mem_not_counted_for_evict"))
	compression, _ := (&sourceConn{RedisConn: c}).setting("compression") // older releases lack it
	r.compresses = compression == "yes"
	if !m.source.Replace {
		return r
	}
	// A full server refuses to queue a write. The transaction ends with the connection, and never runs.
	if _, err = c.Ask("MULTI"); err == nil {
		_, err = c.Ask("SETRANGE", string(key), "0", "")
	}
	r.full = err != nil && strings.Contains(err.Error(), cache.ErrMemory)
	return r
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
