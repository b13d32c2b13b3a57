package cache

import (
	"slices"
	"strconv"
)

// cleared is a dict whose items were deleted all at once. Its pages and records still occupy memory, and Space.Free
// frees them in slices.
type cleared struct {
	*dict
	freed int // all entries of the directory before this one refer to pages that have been freed

	measured int // likewise for the pages that were added to held
	held     int // bytes of items that have stayed for a cut: see Space.Held
}

// Limits of a slice of Free. Each takes some 0.1 ms.
const (
	freePages  = 32
	freeBlocks = 512 // of containers
	freeMoves  = 256 // of records

	callBlocks = 64 // blocks that are freed after a command: some 10 us
)

// flush deletes the items of the dicts for which drop returns true, in a time that does not depend on their number. If
// no other items remain, all memory of the store is dropped. Otherwise Space.Free frees the memory of the items later.
func (st *store) flush(drop func(*dict) bool) {
	for _, d := range st.dicts {
		if d.keys > 0 && drop(d) {
			d.shard.forgetIndexes(d.db)
		}
	}
	if !slices.ContainsFunc(st.dicts, func(d *dict) bool { return d.keys > 0 && !drop(d) }) {
		for _, d := range st.dicts {
			st.changes += uint64(d.keys)
		}
		st.reset()
		return
	}
	for _, d := range st.dicts {
		if d.keys > 0 && drop(d) {
			st.changes += uint64(d.keys)
			st.detach(d)
		}
	}
}

// newDict returns an empty dict.
func (st *store) newDict(sh *shard, db int) *dict {
	d := &dict{number: uint32(len(st.dicts))}
	if n := len(st.vacant); n > 0 {
		d = st.vacant[n-1]
		st.vacant = st.vacant[:n-1]
	} else {
		st.dicts = append(st.dicts, d)
	}
	*d = dict{st: st, shard: sh.whole, home: sh, db: db, number: d.number, shift: minShift}
	return d
}

// detach deletes all items of a dict. The dict keeps its pages and its number until they are freed.
func (st *store) detach(d *dict) {
	d.dropOrder()
	d.dropLabels()
	d.home.dicts[d.db] = nil
	d.shard, d.keys, d.expires, d.deadlines = nil, 0, 0, deadlineSum{}
	st.cleared = append(st.cleared, cleared{dict: d})
}

// ClearShard deletes all items of a shard, or those of one database, or those of one slot in all databases:
//
//	clearshard number [DB database | SLOT slot]
//
// FLUSHALL, FLUSHDB and CLUSTER FLUSHSLOT become such commands in a cluster, one in the log of each shard; clients cannot issue them.
// The options need level 4.
var ClearShard = Command{Name: "clearshard", Arity: -2, Flags: Write, Run: runClearShard}

func runClearShard(s *Space, c *Call) {
	shard, ok := ParseInt(c.Args[1])
	if !ok || !s.layout.Names(int(shard)) {
		panic("cache: clearshard " + strconv.Quote(string(c.Args[1])))
	}
	sh := s.born(int(shard))
	switch n, ok := ParseInt(c.Args[len(c.Args)-1]); {
	case !sh.present():
		c.Reply.Error(errAbsent)
		return
	case len(c.Args) == 2:
		s.ClearShard(int(shard))
	case len(c.Args) == 4 && ok && Is(c.Args[2], "db"):
		sh.st.flush(func(d *dict) bool { return d.shard == sh && int64(d.db) == n })
		sh.st.emptied()
	case len(c.Args) == 4 && ok && Is(c.Args[2], "slot"):
		s.clearSlot(int(shard), int(n))
	default:
		c.Reply.Error(ErrSyntax)
		return
	}
	s.noteFlush(c)
	c.Reply.OK()
}

// clearSlot deletes the items of a slot in all databases, also those past their deadline. No index finds them, so it takes a time that
// grows with the keys of the shard.
func (s *Space) clearSlot(shard, slot int) {
	st := s.born(shard).st
	for db := range s.layout.Databases {
		for slice, done := (scan{shard: shard, db: db, limit: sliceWork}), false; !done; {
			var keys []Key
			slice.from, done = s.scanShard(slice, func(key []byte, _ item) {
				if s.layout.Slot(key) == slot {
					keys = append(keys, s.layout.Key(slices.Clone(key)))
				}
			})
			for i := range keys {
				it := s.locate(db, &keys[i])
				it.d.remove(it.pn, it.i)
				st.changes++
				st.reindex(db, keys[i].Bytes)
			}
		}
	}
	st.emptied()
}

// Free frees a slice of the memory of deleted containers, and of databases and shards that were cleared. It reports
// whether there was one. It frees nothing that a cut under way still has to take, but measures that for Held.
func (s *Space) Free() (freed bool) {
	for _, st := range s.stores {
		st.containers.dropAbandoned()
		st.dropAbandonedJobs()
		freed = st.containers.Store.Free(freeBlocks)
		st.settleCells()
		st.recycle()
		if freed || len(st.cleared) > 0 && st.free(freePages) || st.compact() {
			return true
		}
	}
	return false
}

// free frees up to the given number of pages with their records. It moves no records meanwhile, because these may be
// freed next.
func (st *store) free(pages int) (freed bool) {
	i := slices.IndexFunc(st.cleared, func(c cleared) bool {
		return !slices.ContainsFunc(st.cuts, func(p *cutPart) bool { return p.needs(c.dict) })
	})
	if i < 0 {
		return st.measureCleared(pages)
	}
	c := &st.cleared[i]
	for ; c.freed < len(c.dir) && pages > 0; pages-- {
		pn := c.dir[c.freed]
		if c.freed < c.measured {
			c.held -= c.pageMemory(pn)
			pages = 1 // the blocks of its containers count again until the next slices have freed them
		}
		c.freed += 1 << (c.depth() - st.head(pn).depth)
		for _, s := range st.pages.at(pn).each {
			st.freeRecord(s.ref, s.meta)
		}
		st.freePage(c.dict, pn)
		st.slabs.FreeReleased()
	}
	if c.freed == len(c.dir) {
		c.setDir(nil)
		st.vacant = append(st.vacant, c.dict)
		st.cleared = slices.Delete(st.cleared, i, i+1)
		st.sparse = true
	}
	return true
}

// compact moves some records into the gaps that cleared dicts have left, and reports whether there were any to move.
func (st *store) compact() bool {
	st.sparse = st.sparse && st.slabs.Compact(freeMoves)
	return st.sparse
}

// findRef returns the place that refers to a record of the dict, nil if the record is not there.
func (c *cleared) findRef(hash uint64, r ref) *place {
	if int(hash>>(c.shift&63)) < c.freed {
		return nil
	}
	return c.dict.findRef(hash, r)
}

// noteWiped records that a command has deleted all keys of all databases. The store of the first owner has the record.
func (s *Space) noteWiped() {
	if !slices.ContainsFunc(s.stores, func(st *store) bool {
		return slices.ContainsFunc(st.dicts, func(d *dict) bool { return d.keys > 0 })
	}) {
		s.stores[0].wiped = true
	}
}

// TakeWiped reports whether FLUSHALL or FLUSHDB has left no key since the last call. Call it for the first owner of the
// command's Space.
func (s *Space) TakeWiped() bool {
	st := s.stores[0]
	wiped := st.wiped
	st.wiped = false
	return wiped
}

// noteFlush records that a command has deleted all keys of a database, a shard or a slot.
func (s *Space) noteFlush(c *Call) {
	latest := s.stores[0].flushedAt
	latest.Store(max(latest.Load(), c.Now))
}

// TakeFlush returns the time of the latest such command since the last call, or 0. Any goroutine may call it.
func (s *Space) TakeFlush() (at Millis) {
	for _, st := range s.stores {
		at = max(at, st.flushedAt.Swap(0))
	}
	return at
}
