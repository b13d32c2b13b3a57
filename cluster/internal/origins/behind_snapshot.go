package origins

import (
	"bytes"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"duva/cluster/origin"
	"duva/persist/rdb"
)

// Names of the fields of a snapshot that have the backlogs: the place of a backlog, and a record of it. auxLeader has the arguments of a
// `backlog led` command.
const (
	auxLeader  = "duva-origin-leader"
	auxBacklog = "duva-backlog"
	auxRecord  = "duva-record"
	auxCleaned = "duva-cleaned" // trust.cleaned, if the trust holds
)

// images returns copies of the backlogs for a snapshot.
func (l *backlogs) images() (all []backlogImage) {
	for _, b := range l.all {
		all = append(all, backlogImage{Backlog: b.Clone(), pattern: b.pattern, partition: b.partition})
	}
	for _, o := range l.leaders {
		all = append(all, backlogImage{pattern: o.pattern, leader: o})
	}
	if l.cleanupState.done() {
		all = append(all, backlogImage{cleaned: l.cleanupState.cleaned})
	}
	return all
}

// backlogImage is a backlog on its way to a snapshot.
type backlogImage struct {
	*origin.Backlog
	pattern   string
	partition int
	next      int            // record
	leader    leaderOutboxes // if there is no Backlog
	cleaned   uint64         // see auxCleaned; unless it is 0, the image has nothing else
}

// addBacklogs adds the next records of the backlogs to a part of the snapshot, up to its limit.
func (all *Image) Append(buf []byte, limit int) []byte {
	for len(*all) > 0 && len(buf) < limit {
		b := &(*all)[0]
		if b.cleaned != 0 {
			buf = rdb.AppendAux(buf, auxCleaned, strconv.FormatUint(b.cleaned, 10))
			*all = (*all)[1:]
			continue
		}
		if b.Backlog == nil {
			buf = rdb.AppendAux(buf, auxLeader, fmt.Sprintf("%d %d %s", b.leader.id, b.leader.n, b.pattern))
			*all = (*all)[1:]
			continue
		}
		if b.next == 0 {
			buf = rdb.AppendAux(buf, auxBacklog, strconv.Itoa(b.partition)+" "+b.pattern)
		}
		buf = rdb.AppendAux(buf, auxRecord, string(b.AppendRecord(nil, b.next)))
		if b.next++; b.next == b.Records() {
			*all = (*all)[1:]
		}
	}
	return buf
}

// restore takes a field of a snapshot.
func (l *backlogs) restore(name string, value []byte) error {
	if name == auxCleaned {
		term, err := strconv.ParseUint(string(value), 10, 64)
		if err != nil {
			return fmt.Errorf("the term of a cleanup is damaged: %.80q", value)
		}
		l.cleanupState = cleanupState{term: term, cleaned: term}
		return nil
	}
	if name == auxLeader {
		fields := strings.SplitN(string(value), " ", 3)
		if len(fields) != 3 {
			return fmt.Errorf("a leader of an origin is damaged: %.80q", value)
		}
		id, _ := strconv.ParseInt(fields[0], 10, 64)
		n, _ := strconv.Atoi(fields[1])
		l.leaders = append(l.leaders, leaderOutboxes{fields[2], id, n})
		return nil
	}
	if name == auxBacklog {
		piece, pattern, _ := bytes.Cut(value, []byte(" "))
		n, _ := strconv.Atoi(string(piece))
		l.add(string(pattern), n)
		return nil
	}
	if len(l.all) == 0 || !l.all[len(l.all)-1].Restore(bytes.Clone(value), origin.NewPattern(l.all[len(l.all)-1].pattern)) {
		return fmt.Errorf("a write to an origin is damaged: %.80q", value)
	}
	return nil
}

// adopt takes the content of a snapshot.
func (l *backlogs) adopt(from *backlogs) {
	l.all, l.leaders, l.cleanupState = slices.Clip(from.all), from.leaders, from.cleanupState
}

// clear removes all writes, because the shard was emptied.
func (l *backlogs) clear() { l.all, l.leaders, l.cleanupState = nil, nil, cleanupState{} }

// auxUnsent is the name of a field in a dump with the number of writes that only the log had.
const auxUnsent = "duva-unsent"

// unsentAtDump returns the value for auxUnsent. The caller holds all shard actors.
func (n *Engine) unsentAtDump() (writes int) {
	for _, s := range n.server.Logs() {
		for _, b := range s.backlogs.all {
			writes += b.Len()
		}
	}
	return writes
}

// logLostWrites reports the auxUnsent of a dump that has taken the place of its log; "": it has none.
func (n *Engine) logLostWrites(writes string) {
	if writes != "" {
		n.logger.Error("the dump lacks writes that their origins did not have yet; unless they were sent later, "+
			"start with the old log and send ORIGIN WAIT", "writes", writes)
	}
}
