package origincache

import (
	"bytes"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"duva/cluster/origin"
	"duva/persist/rdb"
)

// Names of the snapshot's aux fields that hold the origins' replicated state.
const (
	AuxLeader  = "duva-origin-leader" // the arguments of a `backlog led` record
	AuxBacklog = "duva-backlog"       // the partition and the pattern of a backlog
	AuxRecord  = "duva-record"        // part of the preceding backlog; see origin.Backlog.AppendRecord
	AuxCleaned = "duva-cleaned"       // cleanupState.cleaned, if the cleanup is done
)

// Image is a copy of the origins' replicated state, to be written to a snapshot. A snapshot replaces the entries before
// it, so without this state it would lose the unsent writes. Because an Image is a copy, another actor can write it
// while the log continues. It is empty when its length is 0.
type Image []backlogImage

// Image returns a copy of the replicated state. The node calls it in the same turn in which it starts the snapshot of
// the keys.
func (l *Log) Image() (all Image) {
	bs := &l.backlogs
	for _, b := range bs.all {
		all = append(all, backlogImage{Backlog: b.Clone(), pattern: b.pattern, partition: b.partition})
	}
	for _, o := range bs.leaders {
		all = append(all, backlogImage{pattern: o.pattern, leader: o})
	}
	if bs.cleanupState.done() {
		all = append(all, backlogImage{cleaned: bs.cleanupState.cleaned})
	}
	return all
}

// backlogImage is one element of an Image: a backlog, a leader's outboxes, or the cleanup state.
type backlogImage struct {
	*origin.Backlog
	pattern   string
	partition int
	next      int            // index of the next AuxRecord field to write
	leader    leaderOutboxes // used if Backlog is nil
	cleaned   uint64         // see AuxCleaned; if nonzero, the other fields are unused
}

// Append consumes fields from the Image and appends them to buf, until buf reaches limit bytes or the Image is empty.
func (im *Image) Append(buf []byte, limit int) []byte {
	for len(*im) > 0 && len(buf) < limit {
		b := &(*im)[0]
		if b.cleaned != 0 {
			buf = rdb.AppendAux(buf, AuxCleaned, strconv.FormatUint(b.cleaned, 10))
			*im = (*im)[1:]
			continue
		}
		if b.Backlog == nil {
			buf = rdb.AppendAux(buf, AuxLeader, fmt.Sprintf("%d %d %s", b.leader.id, b.leader.n, b.pattern))
			*im = (*im)[1:]
			continue
		}
		if b.next == 0 {
			buf = rdb.AppendAux(buf, AuxBacklog, strconv.Itoa(b.partition)+" "+b.pattern)
		}
		buf = rdb.AppendAux(buf, AuxRecord, string(b.AppendRecord(nil, b.next)))
		if b.next++; b.next == b.Records() {
			*im = (*im)[1:]
		}
	}
	return buf
}

// Restored collects the origins' replicated state while a snapshot is being read. The Log adopts it only once the
// snapshot is complete, and until then it belongs to the actor that reads the snapshot. The zero value is empty.
type Restored struct{ backlogs backlogs }

// Restore parses an AuxLeader, AuxBacklog, AuxRecord or AuxCleaned field. It returns an error if the value is corrupt,
// but does not validate the numbers in AuxLeader and AuxBacklog.
func (r *Restored) Restore(name string, value []byte) error {
	bs := &r.backlogs
	if name == AuxCleaned {
		term, err := strconv.ParseUint(string(value), 10, 64)
		if err != nil {
			return fmt.Errorf("the term of a cleanup is damaged: %.80q", value)
		}
		bs.cleanupState = cleanupState{term: term, cleaned: term}
		return nil
	}
	if name == AuxLeader {
		fields := strings.SplitN(string(value), " ", 3)
		if len(fields) != 3 {
			return fmt.Errorf("a leader of an origin is damaged: %.80q", value)
		}
		id, _ := strconv.ParseInt(fields[0], 10, 64)
		n, _ := strconv.Atoi(fields[1])
		bs.leaders = append(bs.leaders, leaderOutboxes{fields[2], id, n})
		return nil
	}
	if name == AuxBacklog {
		partition, pattern, _ := bytes.Cut(value, []byte(" "))
		n, _ := strconv.Atoi(string(partition))
		bs.add(string(pattern), n)
		return nil
	}
	last := len(bs.all) - 1
	if last < 0 || !bs.all[last].Restore(bytes.Clone(value), origin.NewPattern(bs.all[last].pattern)) {
		return fmt.Errorf("a write to an origin is damaged: %.80q", value)
	}
	return nil
}

// Adopt replaces the replicated state with a snapshot's, after the node has installed the snapshot's keys.
func (l *Log) Adopt(r *Restored) {
	bs, from := &l.backlogs, &r.backlogs
	bs.all, bs.leaders, bs.cleanupState = slices.Clip(from.all), from.leaders, from.cleanupState
}

// Clear drops the replicated state. The node calls it when it empties the shard for a snapshot or a reset.
func (l *Log) Clear() {
	l.backlogs.all, l.backlogs.leaders, l.backlogs.cleanupState = nil, nil, cleanupState{}
}

// Missing returns the number of writes that have not reached their origins, including refused ones.
func (l *Log) Missing() (writes int) {
	for _, b := range l.backlogs.all {
		writes += b.Len() + len(b.Refused())
	}
	return writes
}

// AuxUnsent names the RDB aux field that holds the number of unsent writes. The writes themselves are only in the log.
const AuxUnsent = "duva-unsent"

// Unsent returns the number of unsent writes in all logs, for AuxUnsent. The caller holds all shard actors.
func (e *Engine) Unsent() (writes int) {
	for _, l := range e.server.Logs() {
		for _, b := range l.backlogs.all {
			writes += b.Len()
		}
	}
	return writes
}

// LogLostWrites warns the operator that an RDB file with an AuxUnsent field was loaded in place of its log. writes is
// the field's value, or "" if the field is missing. Any goroutine may call it.
func (e *Engine) LogLostWrites(writes string) {
	if writes != "" {
		e.logger.Error("the RDB file was saved with writes still queued for their origins; unless they were sent "+
			"later, restart with the old write-ahead log and run ORIGIN WAIT", "writes", writes)
	}
}
