package origincache

import (
	"bytes"
	"slices"
	"strconv"

	"duva/cache"
	"duva/cluster/commit/entry"
	"duva/cluster/origin"
	"duva/config"
	"duva/resp"
)

// backlogs holds one log's writes that have not reached their origins yet. With `write behind`, a write is acknowledged
// as soon as it is in the log, so it must still be sent after a failover or a restart. The backlogs are therefore part
// of the replicated state, and only log entries change them:
//
//	client   SET k v ---> leader --entry--> log
//	client   +OK <------- the entry is applied, and each replica adds the write to its backlogs
//	                      leader   --storeRequest--> originActor
//	                                                   | origin.Origin.Store
//	                      leader   <--storeRequest-- originActor
//	                      leader   `backlog stored ..` --entry--> log: each replica removes the write
//
// This keeps them identical on all replicas, so a new leader can continue where the previous one stopped. backlogs
// implements commit.State and cache.Recorder.
type backlogs struct {
	all   []*backlog
	whole bool // the log covers the whole keyspace

	memory  []originMemory
	counted int64 // bytes currently included in Options.UnsentBytes
	txn     int   // sequence number of the current command or transaction

	// origins lists the origins that the leader had configured when it wrote the current entry, up to the last one with
	// `write behind`. A key belongs to the first origin whose pattern matches.
	origins []preambleOrigin
	words   string // the entry's preamble, from which the list above was parsed; see preambleWords
	leader  uint64 // a random ID, specific to this log, of the node that wrote the entry

	leaders      []leaderOutboxes // for each `write through` origin, the latest leader's outboxes (store sequences)
	cleanupState cleanupState
}

// backlog holds the unsent writes for one origin.
type backlog struct {
	*origin.Backlog
	pattern   string
	partition int // see journalPartitions
	txn       int // backlogs.txn at the time of the newest write
	delivery
	dropping bool // ORIGIN DROP is in progress, so no new store may start; see headDrop
}

// preambleOrigin is an origin as the preamble of an entry describes it.
type preambleOrigin struct {
	origin.Pattern
	text   string
	behind bool
	form   cache.OriginForm
}

// journalPartitions is the number of backlogs per origin when one log covers the whole keyspace. The partitions are
// stored concurrently. A key's slot determines its partition, so changing this number could reorder a key's writes.
const journalPartitions = 4

// preambleWords encodes the origins for the preamble of log entries. The first word is this node's random ID for the
// log. One word follows for each origin, up to the last one with `write behind`: its pattern, prefixed with + for
// `write behind` and - otherwise. The result is nil if no origin has `write behind`.
func preambleWords(cfgs []config.Origin, leader uint64) (words [][]byte) {
	for i, last := range cfgs {
		if !last.Behind {
			continue
		}
		if words == nil {
			words = append(words, strconv.AppendUint(nil, leader, 10))
		}
		for _, cfg := range cfgs[len(words)-1 : i+1] {
			sign := "-"
			if cfg.Behind {
				sign = "+"
			}
			words = append(words, []byte(sign+cfg.Pattern))
		}
	}
	return words
}

// Follow parses an entry's preamble, which sets the origins for the commands that follow. See preambleWords.
func (bs *backlogs) Follow(words [][]byte) cache.Recorder {
	if text := string(bytes.Join(words, []byte{0})); text != bs.words {
		bs.words, bs.origins = text, nil
		for i, w := range words {
			if i == 0 {
				bs.leader, _ = strconv.ParseUint(string(w), 10, 64)
				continue
			}
			if w[0] == formsSign {
				for at := range min(len(bs.origins), len(w)-1) {
					bs.origins[at].form = cache.OriginForm(w[1+at] - formZero)
				}
				continue
			}
			pattern := string(w[1:])
			bs.origins = append(bs.origins, preambleOrigin{origin.NewPattern(pattern), pattern, w[0] == '+', 0})
		}
	}
	return bs.recorder()
}

// Recorder returns the recorder for the writes of the entry being applied, or nil if the entry has no write-behind
// origins. The node needs it to run part of the entry on another cache.Space.
func (l *Log) Recorder() cache.Recorder { return l.backlogs.recorder() }

// recorder returns the Recorder for the current entry, or nil.
func (bs *backlogs) recorder() cache.Recorder {
	if len(bs.origins) == 0 {
		return nil
	}
	return bs
}

// originOf returns a key's origin if it has `write behind`, or nil otherwise.
func (bs *backlogs) originOf(key []byte) *preambleOrigin {
	var wildcards [9][]byte
	for i := range bs.origins {
		if _, ok := bs.origins[i].Match(wildcards[:0], key); ok {
			if !bs.origins[i].behind {
				return nil
			}
			return &bs.origins[i]
		}
	}
	return nil
}

// Records implements cache.Recorder.
func (bs *backlogs) Records(key []byte) bool { return bs.originOf(key) != nil }

// Begins implements cache.Recorder.
func (bs *backlogs) Begins() { bs.txn++ }

// Wrote implements cache.Recorder.
func (bs *backlogs) Wrote(c *cache.Call, k *cache.Key, v cache.DraftValue, same bool) {
	o, name := bs.originOf(k.Bytes), bytes.Clone(k.Bytes)
	stars, _ := o.Match(nil, name)
	w := origin.Owed{At: c.Now,
		Write: origin.Write{
			Name: name, Stars: stars, Delete: !v.Exists, Value: v.Text, Fields: v.Fields, Dump: v.Payload,
		}}
	// An unchanged TTL may belong only to the cached copy, so in that case the origin keeps the TTL that it has.
	w.Deadline, w.Keep = v.Deadline, same && v.Deadline != 0
	if (v.Fields != nil || origin.DeletesFields(c.Cmd.Name)) && !c.Below(4) {
		w.Changed, w.Partial = origin.FieldsOf(c.Cmd.Name, c.Args)
	}
	if o.form&cache.HoldsDeadlines != 0 && (c.Retimes() || w.Partial && w.Keep && v.Firm) {
		w.Changed, w.Partial = append(w.Changed, []byte(origin.DeadlineField)), true
	}
	b := bs.find(o.text, bs.partition(k.Bytes))
	if b == nil {
		b = bs.add(o.text, bs.partition(k.Bytes))
	}
	w.Joined, b.txn = b.txn == bs.txn, bs.txn
	b.Lead(bs.leader, slices.Index(bs.all, b))
	b.Add(w)
}

// partition returns the partition of the backlog that a key's writes go to.
func (bs *backlogs) partition(key []byte) int {
	if !bs.whole {
		return 0
	}
	return int(cache.Slot(key)) % journalPartitions
}

// find returns the backlog for a pattern and partition, or nil if there is none.
func (bs *backlogs) find(pattern string, partition int) *backlog {
	for _, b := range bs.all {
		if b.partition == partition && b.pattern == pattern {
			return b
		}
	}
	return nil
}

func (bs *backlogs) add(pattern string, partition int) *backlog {
	b := &backlog{Backlog: origin.NewBacklog(), pattern: pattern, partition: partition}
	bs.all = append(bs.all, b)
	return b
}

// recordCommand is the log command that replicates changes to this state, such as the outcome of a store:
//
//	backlog arrived  pattern partition number ttl ..  the origin has all writes up to number; see rowsOf
//	backlog stored   pattern partition number ttl ..  like arrived, but marks the values as loaded (level 6 and up)
//	backlog refused  pattern partition from to reason
//	backlog retried  pattern partition number checks  ORIGIN RETRY; checks is 1 at level 4 and up, see Backlog.Retry
//	backlog dropped  pattern partition number 0       ORIGIN DROP
//	backlog led      pattern 0 id number              see leaderOutboxes
//	backlog cleaned  "" 0 term 0                      see cleanupState
//
// Once a write has reached the origin, its cached copy expires after about ttl, unless ttl is 0 or the key has a TTL of
// its own.
var recordCommand = entry.Record

// Change applies a recordCommand. It returns false if the command is malformed.
func (bs *backlogs) Change(space *cache.Space, args [][]byte, now cache.Millis, seed uint64) (ok bool) {
	partition, ok := cache.ParseInt(args[3])
	number, valid := cache.ParseInt(args[4])
	if !ok || !valid || len(args) < 6 {
		return false
	}
	if string(args[1]) == "cleaned" {
		bs.cleanupState.cleaned = uint64(number)
		return true
	}
	if string(args[1]) == "led" {
		n, _ := cache.ParseInt(args[5])
		bs.leaders = slices.DeleteFunc(bs.leaders, func(o leaderOutboxes) bool { return o.pattern == string(args[2]) })
		bs.leaders = append(bs.leaders, leaderOutboxes{string(args[2]), number, int(n)})
		return true
	}
	b := bs.find(string(args[2]), int(partition))
	if b == nil {
		return true // the shard has been cleared in the meantime, or the record is a no-op
	}
	switch string(args[1]) {
	case "arrived", "stored":
		ttl, _ := cache.ParseInt(args[5])
		last := b.Arrived(uint64(number))
		if !storeRows(space, last, args[6:], now) {
			return false
		}
		for i, u := range last {
			switch k := space.Layout().Key(u.Name); {
			// Keep the deadline, but mark the value as matching the origin's.
			case u.Partial && u.Keep, space.IsFirm(&k):
				space.Loaded(&k, now)
			case !u.Delete && u.Deadline == 0 && !u.Keep && ttl > 0:
				// Add jitter so that values written together don't all expire together.
				short := (seed + uint64(i)*0x9e3779b97f4a7c15) >> 32 % uint64(ttl/10+1)
				space.Expire(&k, now, now+ttl-int64(short))
			case !u.Delete && string(args[1]) == "stored":
				space.Loaded(&k, now)
			}
		}
	case "refused":
		to, _ := cache.ParseInt(args[5])
		for _, u := range b.Refuse(uint64(number), uint64(to), string(args[6])) {
			unload(space, u.Name, now)
		}
	case "retried":
		if string(args[5]) == "1" {
			b.Lead(bs.leader, slices.Index(bs.all, b))
			if u := b.Retry(uint64(number), now); u != nil {
				unload(space, u.Name, now)
			}
		} else if u := b.Forget(uint64(number)); u != nil {
			again := *u
			again.At, again.Joined, again.Reason = now, false, ""
			b.Lead(bs.leader, slices.Index(bs.all, b))
			b.Add(again)
			unload(space, u.Name, now)
		}
	case "dropped":
		b.Forget(uint64(number))
	default:
		return false
	}
	return true
}

// leaderOf returns the latest leader's outboxes for an origin with `write through`.
func (bs *backlogs) leaderOf(pattern string) (last leaderOutboxes) {
	for _, o := range bs.leaders {
		if o.pattern == pattern {
			last = o
		}
	}
	return last
}

// unload deletes a key's cached copy, because the origin may have a different value.
func unload(space *cache.Space, key []byte, now cache.Millis) {
	changeCopy(space, &cache.Unload, unloadCommand(key), now)
}

// changeCopy runs a single-key command that does not count as a client write.
func changeCopy(space *cache.Space, cmd *cache.Command, args [][]byte, now cache.Millis) {
	keys := []cache.Key{space.Layout().Key(args[1])}
	space.Do(&cache.Call{
		Cmd: cmd, Args: args, Keys: keys, Now: now, Reply: new(resp.Reply),
		Verdict: cache.Accepted, Marks: cache.Loaded | cache.Unheard,
	})
}
