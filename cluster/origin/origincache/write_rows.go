package origincache

import (
	"cmp"
	"maps"
	"slices"
	"strconv"

	"duva/cache"
	"duva/cluster/origin"
)

// A row may contain more than what was written to it. A new row gets defaults, for example, which the next HINCRBY
// would overwrite if the cache did not have them. So the origin returns such rows with the result of the store
// (origin.Write.Differs), and they replace the written values. If that is not possible, the key is deleted from the
// cache.

// takeRows replaces the values of write-through changes with the rows that their store returned.
func (ld *loader) takeRows(q *writeQueue, ended []*origin.Change, writes []origin.Write) {
	e, rows := ld.engine, map[string]*origin.Found{}
	for i := range writes {
		if w := &writes[i]; asWritten(w) {
			delete(rows, string(w.Name))
		} else if w.Differs {
			rows[string(w.Name)] = w.Row
		}
	}
	for _, all := range ended {
		values := ld.queues.changes[all].values
		for i := range values {
			v := &values[i]
			owner := e.loaderOf(&v.key)
			switch row, differs := rows[string(v.key.Bytes)]; {
			case !differs || all.Result != origin.Accepted:
			// If the row is unknown, or later changes already build on the written value, don't cache the key.
			case row == nil || q.Has(v.key.Bytes):
				owner.table.Noticed(v.key.Bytes)
			default:
				owner.table.Close(v.key.Bytes)
				if (v.same || !v.Firm) && (row.Firm || !v.Exists) {
					v.Deadline, v.Firm, v.same = row.Deadline(e.origins[q.originID].cfg, e.now(), 0), row.Firm, false
					owner.maintenance[q.originID].gotRow(v.key.Bytes, row)
				}
				v.DraftValue = cache.DraftValue{
					Exists: row.Exists, Text: row.Value, Fields: row.Fields, Deadline: v.Deadline, Firm: v.Firm,
				}
			}
		}
	}
}

// asWritten reports whether the row that was read back equals the hash that was written, so that later changes can
// build on it. It is false if the row has its own deadline, or if the write is not partial (see origin.Write).
func asWritten(w *origin.Write) bool {
	if w.Row == nil || w.Row.Firm || !w.Partial || w.Fields == nil || len(w.Fields) != len(w.Row.Fields) {
		return false
	}
	written := map[string]string{}
	for pair := range slices.Chunk(w.Fields, 2) {
		written[string(pair[0])] = string(pair[1])
	}
	for pair := range slices.Chunk(w.Row.Fields, 2) {
		if value, ok := written[string(pair[0])]; !ok || value != string(pair[1]) {
			return false
		}
	}
	return true
}

// returnedRows holds the rows returned for write-behind keys until they are written to the log, which happens once all
// of a key's writes have reached the origin. The backlog therefore bounds its size. A nil row means that the row's
// contents are unknown.
type returnedRows map[string]*origin.Found

// requestAgain makes the origin return the row again for each write whose key is in r, because the write makes the
// recorded row outdated.
func (r returnedRows) requestAgain(writes []origin.Write) {
	for i := range writes {
		_, writes[i].Differs = r[string(writes[i].Name)]
	}
}

// takeRows records the rows that a store returned. The argument to is the number of the last write that the origin now
// has.
func (b *backlog) takeRows(m *storeRequest, to uint64) {
	if b.rows == nil {
		b.rows = returnedRows{}
	}
	// An earlier store succeeded but its response was lost, so the rows that it would have returned are unknown.
	if m.err != nil || len(m.writes) == 0 {
		for _, u := range b.Unsent(max(b.arrived, b.Stored)+1, max(b.arrived, b.Stored, to)) {
			if _, known := b.rows[string(u.Name)]; known || b.to.cfg.Table != "" && (u.Fields != nil || u.Partial) {
				b.rows[string(u.Name)] = nil
			}
		}
		return
	}
	for i := range m.writes {
		if w := &m.writes[i]; asWritten(w) {
			delete(b.rows, string(w.Name))
		} else if w.Differs {
			b.rows[string(w.Name)] = w.Row
		}
	}
}

// noteDeadlines tells the keys' maintenance about the deadlines set by the writes that have just reached the origin.
// See maintenance.wroteDeadline.
func (e *Engine) noteDeadlines(b *backlog) {
	for _, u := range b.Unsent(b.Stored+1, b.arrived) {
		if u.Deadline != 0 && !u.Keep {
			e.ownerOf(u.Name).loader.maintenance[b.to.id].wroteDeadline(u.Name, u.Deadline, u.Partial)
		}
	}
}

// maxRowBytes limits the total size of the rows in one record. The keys of further rows are deleted from the cache.
const maxRowBytes = 1 << 20

// rowsOf returns the rows for the next `backlog stored` or `backlog arrived` record, and their keys. Each row is
// encoded as these arguments:
//
//	its write's number, deadline or 0, n, and n arguments for cache.Load; if n is 0, the cached key is deleted
func (e *Engine) rowsOf(b *backlog) (keys []cache.Key, args []string) {
	maps.DeleteFunc(b.rows, func(key string, _ *origin.Found) bool { return b.Newest([]byte(key)) == nil })
	if len(b.rows) == 0 {
		return nil, nil
	}
	room := int64(maxRowBytes)
	for _, u := range b.Unsent(b.Stored+1, b.arrived) {
		row, differs := b.rows[string(u.Name)]
		if !differs || b.Newest(u.Name) != u {
			continue
		}
		var value [][]byte
		var deadline cache.Millis
		if row != nil && row.Exists && row.Size() <= room {
			value, room = valueOf(row.Value, row.Fields), room-row.Size()
			if row.Firm && (u.Deadline == 0 || u.Keep) {
				deadline = row.Deadline(b.to.cfg, e.now(), 0)
				e.ownerOf(u.Name).loader.maintenance[b.to.id].gotRow(u.Name, row)
				markFirm(value, true)
			}
		}
		keys = append(keys, e.layout.Key(u.Name))
		args = append(args, strconv.FormatUint(u.Number, 10), strconv.FormatInt(deadline, 10), strconv.Itoa(len(value)))
		for _, arg := range value {
			args = append(args, string(arg))
		}
	}
	return keys, args
}

// storeRows caches the rows in args, which rowsOf encoded. The argument last holds the writes that have reached the
// origin and are the newest for their keys. storeRows returns false if args are malformed.
func storeRows(space *cache.Space, last []*origin.Owed, args [][]byte, now cache.Millis) (ok bool) {
	for len(args) >= 3 {
		number, _ := cache.ParseInt(args[0])
		deadline, _ := cache.ParseInt(args[1])
		n, ok := cache.ParseInt(args[2])
		if !ok || n < 0 || n == 1 || n > int64(len(args)-3) {
			return false
		}
		value := args[3 : 3+n]
		for args = args[3+n:]; len(last) > 0 && last[0].Number < uint64(number); {
			last = last[1:]
		}
		if len(last) == 0 || last[0].Number != uint64(number) {
			continue
		}
		k := space.Layout().Key(last[0].Name)
		given, cached := space.Deadline(&k, now)
		if !cached || n == 0 {
			unload(space, last[0].Name, now)
			continue
		}
		load := loadCommand(last[0].Name, cmp.Or(deadline, given), value...)
		markFirm(load[3:], deadline == 0 && space.IsFirm(&k))
		changeCopy(space, &cache.Load, load, now)
	}
	return len(args) == 0
}
