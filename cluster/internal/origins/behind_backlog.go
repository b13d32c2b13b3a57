package origins

import (
	"bytes"
	"slices"
	"strconv"

	"duva/cache"
	"duva/cluster/internal/commit/entry"
	"duva/cluster/origin"
	"duva/config"
	"duva/resp"
)

// With the option `write behind`, a client has its reply as soon as its write is in the log. The origin receives the new value later:
//
//	client   SET k v ---> leader --entry--> log
//	client   +OK <------- the entry is applied, and each replica adds the write to its backlogs
//	                      leader   --storeRequest--> originActor
//	                                               | origin.Origin.Store
//	                      leader   <--storeRequest-- originActor
//	                      leader   `backlog arrived ..` --entry--> log: each replica removes the write
//
// So the backlogs are the same on all replicas, and a new leader continues where the last one has stopped.

// backlogs has the writes of one log that their origins do not have yet. It is a part of the replicated state: only entries change
// it. It implements commit.State and cache.Recorder.
type backlogs struct {
	all   []*backlog
	whole bool // the log has the whole keyspace

	memory  []originMemory
	counted int64 // bytes in memory.unsent
	txn     int   // number of the present command or transaction

	// The lines of the settings up to the last one with `write behind`, as the leader had them when it wrote the present entry. The
	// first one whose pattern fits a key counts.
	origins []preambleOrigin
	words   string // the words from which lines was made
	leader  uint64 // a random number of the node that has written the entry, for this log

	leaders      []leaderOutboxes // of the last leader, for each line with `write through`
	cleanupState cleanupState
}

// backlog has the unsent writes of one line of the settings.
type backlog struct {
	*origin.Backlog
	pattern   string
	partition int // see journalPartitions
	txn       int // that of the newest write
	delivery
	dropping bool // an ORIGIN DROP is under way, so no store begins: see headDrop
}

type preambleOrigin struct {
	origin.Pattern
	text   string
	behind bool
	form   cache.OriginForm
}

// journalPartitions is the number of backlogs that a line has if the log has the whole keyspace. Their writes are stored at the same time.
// The slot of a key determines its piece, so another number would mix up the writes of a key.
const journalPartitions = 4

// preambleWords describes the lines of the settings for entries: a word for each line, with + before the pattern for `write behind`.
// Before them stands a random number of this node for the log. The result is nil if no line has this option.
func preambleWords(lines []config.Origin, leader uint64) (words [][]byte) {
	for i, last := range lines {
		if !last.Behind {
			continue
		}
		if words == nil {
			words = append(words, strconv.AppendUint(nil, leader, 10))
		}
		for _, l := range lines[len(words)-1 : i+1] {
			sign := "-"
			if l.Behind {
				sign = "+"
			}
			words = append(words, []byte(sign+l.Pattern))
		}
	}
	return words
}

// Follow sets the lines for the following commands: see preambleWords.
func (l *backlogs) Follow(words [][]byte) cache.Recorder {
	if text := string(bytes.Join(words, []byte{0})); text != l.words {
		l.words, l.origins = text, nil
		for i, w := range words {
			if i == 0 {
				l.leader, _ = strconv.ParseUint(string(w), 10, 64)
				continue
			}
			if w[0] == formsSign {
				for at := range min(len(l.origins), len(w)-1) {
					l.origins[at].form = cache.OriginForm(w[1+at] - formZero)
				}
				continue
			}
			l.origins = append(l.origins, preambleOrigin{origin.NewPattern(string(w[1:])), string(w[1:]), w[0] == '+', 0})
		}
	}
	return l.recorder()
}

// recorder returns the Recorder for the present entry, or nil.
func (l *backlogs) recorder() cache.Recorder {
	if len(l.origins) == 0 {
		return nil
	}
	return l
}

// originOf returns the line of a key, or nil if its writes do not concern an origin.
func (l *backlogs) originOf(key []byte) *preambleOrigin {
	var stars [9][]byte
	for i := range l.origins {
		if _, ok := l.origins[i].Match(stars[:0], key); ok {
			if !l.origins[i].behind {
				return nil
			}
			return &l.origins[i]
		}
	}
	return nil
}

// Records implements cache.Recorder.
func (l *backlogs) Records(key []byte) bool { return l.originOf(key) != nil }

// Begins implements cache.Recorder.
func (l *backlogs) Begins() { l.txn++ }

// Wrote implements cache.Recorder.
func (l *backlogs) Wrote(c *cache.Call, k *cache.Key, v cache.DraftValue, same bool) {
	line, name := l.originOf(k.Bytes), bytes.Clone(k.Bytes)
	stars, _ := line.Match(nil, name)
	w := origin.Owed{At: c.Now}
	w.Write = origin.Write{Key: origin.Key{Name: name, Stars: stars}, Delete: !v.Exists, Value: v.Text, Fields: v.Fields, Dump: v.Payload}
	w.Deadline, w.Keep = v.Deadline, same && v.Deadline != 0 // this may be the lifetime of the copy in the cache
	if (v.Fields != nil || origin.DeletesFields(c.Cmd.Name)) && !c.Below(4) {
		w.Changed, w.Partial = origin.FieldsOf(c.Cmd.Name, c.Args)
	}
	if line.form&cache.HoldsDeadlines != 0 && (c.Retimes() || w.Partial && w.Keep && v.Firm) {
		w.Changed, w.Partial = append(w.Changed, []byte(origin.DeadlineField)), true
	}
	b := l.find(line.text, l.partition(k.Bytes))
	if b == nil {
		b = l.add(line.text, l.partition(k.Bytes))
	}
	w.Joined, b.txn = b.txn == l.txn, l.txn
	b.Lead(l.leader, slices.Index(l.all, b))
	b.Add(w)
}

func (l *backlogs) partition(key []byte) int {
	if !l.whole {
		return 0
	}
	return int(cache.Slot(key)) % journalPartitions
}

func (l *backlogs) find(pattern string, piece int) *backlog {
	for _, b := range l.all {
		if b.partition == piece && b.pattern == pattern {
			return b
		}
	}
	return nil
}

func (l *backlogs) add(pattern string, piece int) *backlog {
	b := &backlog{Backlog: origin.NewBacklog(), pattern: pattern, partition: piece}
	l.all = append(l.all, b)
	return b
}

// recordCommand is a command that reports the end of writes to all replicas:
//
//	backlog arrived    pattern piece number ttl ..    the origin has all writes up to a number; the copies expire after ttl. See rowsOf
//	backlog stored     pattern piece number ttl ..    the same from level 6 on, and all these values count as loaded
//	backlog refused    pattern piece from to reason
//	backlog retried    pattern piece number checks    ORIGIN RETRY; from level 4 on, checks is 1: see origin.Backlog.Retry
//	backlog dropped    pattern piece number 0         ORIGIN DROP
//	backlog led        pattern 0 id number            see leaderOutboxes
//	backlog cleaned    "" 0 term 0                    see trust
var recordCommand = entry.Record

// Change runs a recordCommand. It returns false if the command is damaged.
func (l *backlogs) Change(space *cache.Space, args [][]byte, now cache.Millis, seed uint64) (ok bool) {
	piece, ok := cache.ParseInt(args[3])
	number, valid := cache.ParseInt(args[4])
	if !ok || !valid || len(args) < 6 {
		return false
	}
	if string(args[1]) == "cleaned" {
		l.cleanupState.cleaned = uint64(number)
		return true
	}
	if string(args[1]) == "led" {
		n, _ := cache.ParseInt(args[5])
		l.leaders = slices.DeleteFunc(l.leaders, func(o leaderOutboxes) bool { return o.pattern == string(args[2]) })
		l.leaders = append(l.leaders, leaderOutboxes{string(args[2]), number, int(n)})
		return true
	}
	b := l.find(string(args[2]), int(piece))
	if b == nil {
		return true // the shard was emptied meanwhile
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
			case u.Partial && u.Keep, space.IsFirm(&k): // the value is a copy again
				space.Loaded(&k, now)
			case !u.Delete && u.Deadline == 0 && !u.Keep && ttl > 0:
				short := (seed + uint64(i)*0x9e3779b97f4a7c15) >> 32 % uint64(ttl/10+1) // copies of the same age expire apart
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
			b.Lead(l.leader, slices.Index(l.all, b))
			if u := b.Retry(uint64(number), now); u != nil {
				unload(space, u.Name, now)
			}
		} else if u := b.Forget(uint64(number)); u != nil {
			again := *u
			again.At, again.Joined, again.Reason = now, false, ""
			b.Lead(l.leader, slices.Index(l.all, b))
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

// leaderOf returns the outboxes of the last leader for a line with `write through`.
func (l *backlogs) leaderOf(pattern string) (last leaderOutboxes) {
	for _, o := range l.leaders {
		if o.pattern == pattern {
			last = o
		}
	}
	return last
}

// unload deletes the copy of a key whose origin has another value.
func unload(space *cache.Space, key []byte, now cache.Millis) {
	changeCopy(space, &cache.Unload, unloadCommand(key), now)
}

// changeCopy runs a command for one key that is no write of a client.
func changeCopy(space *cache.Space, cmd *cache.Command, args [][]byte, now cache.Millis) {
	keys := []cache.Key{space.Layout().Key(args[1])}
	space.Do(&cache.Call{Cmd: cmd, Args: args, Keys: keys, Now: now, Reply: new(resp.Reply), Verdict: cache.Accepted, Marks: cache.Loaded | cache.Unheard})
}
