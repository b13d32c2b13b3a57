package origincache

import (
	"cmp"
	"maps"
	"slices"
	"strconv"

	"duva/cache"
	"duva/cluster/internal/level"
	"duva/cluster/origin"
)

// A row may have more than the write that has changed it: a new one gets defaults, for example. The next HINCRBY would
// overwrite them. So the origin returns such rows with the end of the store (origin.Write.Differs), and they take the
// place of the written values. If that is not possible, the cache forgets the key.

// takeRows gives changes that were written through the rows of their store.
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
			case row == nil || q.Has(v.key.Bytes): // later changes have begun with the written value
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

// asWritten reports whether a row that was read back is the hash of a write, so that the next changes can build on it.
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

// returnedRows has the rows of keys with `write behind` until the log knows them, which is when the origin has all
// writes of the key. So it has no more keys than the backlog. A row is nil if it is not known.
type returnedRows map[string]*origin.Found

// ask makes the origin return the rows that earlier stores have returned, because these writes outdate them.
func (r returnedRows) ask(writes []origin.Write) {
	for i := range writes {
		_, writes[i].Differs = r[string(writes[i].Name)]
	}
}

// takeRows notes the rows of a store that has brought the origin up to a number.
func (b *backlog) takeRows(m *storeRequest, to uint64) {
	if b.rows == nil {
		b.rows = returnedRows{}
	}
	if m.err != nil || len(m.writes) == 0 { // another store has arrived, and its answer is lost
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

// ageStored passes the deadlines of the writes that have just arrived to the maintenance of their keys.
func (e *Engine) ageStored(b *backlog) {
	for _, u := range b.Unsent(b.Stored+1, b.arrived) {
		if u.Deadline != 0 && !u.Keep {
			e.ownerOf(u.Name).loader.maintenance[b.to.id].wroteDeadline(u.Name, u.Deadline, u.Partial)
		}
	}
}

// mostRowBytes is the size of the rows in one record. The cache forgets the keys of further ones.
const mostRowBytes = 1 << 20

// rowsOf returns the rows for the next `backlog arrived`, and their keys. Each row is these arguments:
//
//	number of its write, deadline or 0, n, and n arguments for cache.Load; with none the cache forgets the key
func (e *Engine) rowsOf(b *backlog) (keys []cache.Key, args []string) {
	maps.DeleteFunc(b.rows, func(key string, _ *origin.Found) bool { return b.Newest([]byte(key)) == nil })
	if len(b.rows) == 0 || e.server.Level() < level.Terms {
		return nil, nil
	}
	room := int64(mostRowBytes)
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
				markFirm(value, e.MarksFirm())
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

// storeRows gives keys the rows in args: see rowsOf. last are the writes that have arrived and whose keys have no newer
// one. It returns false if args are damaged.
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
