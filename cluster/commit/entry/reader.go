package entry

import (
	"errors"
	"io"

	"duva/cache"
	"duva/cache/script"
	"duva/cluster/level"
	"duva/resp"
)

// ErrDamaged means that this release could not have written an entry. It is corrupt, or comes from a later release.
var ErrDamaged = errors.New("the entry is damaged")

// Reader decodes an entry. It never modifies the entry, and the arguments that it returns alias it.
type Reader struct {
	// Listed is the result of Texts.Apply for the entry. The caller sets it after Open.
	Listed []*script.Source

	// Past is the argument of the PAST record (the causal dependencies), once Next has read it.
	Past []byte

	rest  []byte
	index uint64
	time  cache.Millis
	id    uint64

	place   uint64 // number of writes so far, including skipped ones
	tick    int64  // TIME for the next script, or 0 if the entry has no Timing
	db      int
	bound   cache.Mebibytes
	spare   cache.Mebibytes
	header  Header
	scripts scriptTable

	rehearsal *cache.Rehearsal // for the next write

	txn   bool // between MULTI and EXEC
	begun bool // Next has returned a call from this transaction
	skips bool // this transaction is skipped, because it was meant for another log index
}

// Open starts reading the entry data, which is at the given log index. data must be at least PrefixBytes long.
func (r *Reader) Open(data []byte, index uint64) {
	commands, usual := cutUsualHeader(data)
	*r = Reader{}
	r.rest, r.index, r.time, r.id = commands, index, Time(data), ID(data)
	if usual {
		r.header.Level = level.Newest
	}
}

// Rest returns the bytes that have not been read.
func (r *Reader) Rest() []byte { return r.rest }

// Abandon skips the rest of the entry.
func (r *Reader) Abandon() { r.rest = r.rest[len(r.rest):] }

// Place returns the number of writes that have been read or skipped.
func (r *Reader) Place() uint64 { return r.place }

// InTxn reports whether the Reader is between MULTI and EXEC.
func (r *Reader) InTxn() bool { return r.txn }

// TxnBegun reports whether Next has returned a call from the current transaction.
func (r *Reader) TxnBegun() bool { return r.begun }

// Next sets c to the next write, Preamble, Record, Checkpoint or Rewind. A write is ready to run once the caller has
// filled in its keys. Next appends the call's arguments to buf, and returns the extended slice. The error is io.EOF at
// the end of the entry, or ErrDamaged. databases is the number of databases that SELECT may choose from.
func (r *Reader) Next(c *cache.Call, buf [][]byte, databases int) ([][]byte, error) {
	for len(r.rest) > 0 {
		all, rest, ok := resp.CutCommand(buf, r.rest)
		if !ok {
			return buf, ErrDamaged
		}
		args := all[len(buf):len(all):len(all)]
		cmd := Commands.Find(args)
		if cmd == nil || !cmd.AllowsArity(len(args)) || cmd.Scope == cache.ScopeScript && !r.resolve(&args[1]) {
			return buf, ErrDamaged
		}
		switch cmd {
		case levelRow, timingRow, textsRow, skipRow, rehearsedRow, boundRow, selectRow, multiRow, execRow, pastRow:
			if !r.control(cmd, args, databases) {
				return buf, ErrDamaged
			}
		case Preamble:
			*c, r.rest = cache.Call{Cmd: cmd, Args: args}, rest
			return all, nil
		case Checkpoint:
			if r.txn || r.header.Level < level.Durations {
				return buf, ErrDamaged
			}
			*c, r.rest = cache.Call{Cmd: cmd, Args: args}, rest
			return all, nil
		case Rewind:
			from, isTime := cache.ParseInt(args[1])
			index, isIndex := cache.ParseInt(args[2])
			if !isTime || !isIndex || r.header.Level < level.Rewind {
				return buf, ErrDamaged
			}
			if uint64(index) == r.index {
				*c, r.rest = cache.Call{Cmd: cmd, Args: args, Now: from}, rest
				return all, nil
			}
		case Record:
			r.place++
			*c, r.rest = cache.Call{Cmd: cmd, Args: args, Now: r.time, Seed: r.id + r.place}, rest
			return all, nil
		default:
			tick := r.takeTick(cmd)
			if r.place++; !r.skips {
				r.write(c, cmd, args)
				if cmd.Scope == cache.ScopeScript && !r.bind(c) {
					return buf, ErrDamaged
				}
				c.Tick, r.rest = tick, rest
				return all, nil
			}
		}
		clear(args)
		buf, r.rest = all[:len(buf)], rest
	}
	return buf, io.EOF
}

// takeTick returns cache.Call.Tick, the microsecond time that a script sees, for the write that has just been read. It
// returns 0 if the write is not a script or the entry has no Timing.
func (r *Reader) takeTick(cmd *cache.Command) int64 {
	if r.tick == 0 || cmd.Scope != cache.ScopeScript {
		return 0
	}
	r.tick++
	return r.tick - 1
}

// write fills in c for the write that has just been read.
func (r *Reader) write(c *cache.Call, cmd *cache.Command, args [][]byte) {
	if row := cmd.AtLevel(r.header.effective()); row != nil {
		cmd = row // so that keys are extracted as they were on the node that built the entry
	}
	*c = cache.Call{Cmd: cmd, Args: args, DB: r.db, Now: r.time, Seed: r.id + r.place - 1, Verdict: cache.Accepted, Marks: cache.Unheard}
	r.header.applyTo(c)
	if r.rehearsal != nil {
		c.Rehearsal, c.Seed, r.rehearsal = r.rehearsal, r.rehearsal.Seed, nil
	}
	c.Bound, c.Spare = r.bound, r.spare
	if r.begun {
		c.Marks |= cache.Joined
	}
	r.begun, c.InTxn = r.txn, r.txn
}

// control handles a control record that is not returned to the caller. It reports whether the record is valid.
func (r *Reader) control(cmd *cache.Command, args [][]byte, databases int) (ok bool) {
	switch cmd {
	case levelRow:
		r.header, ok = parseHeader(args)
		return ok
	case timingRow:
		if len(args[1]) != timingValue {
			return false
		}
		r.tick = parseTiming(args[1]).First
		return r.header.Level >= level.Timing
	case textsRow:
		return r.header.Level >= level.Texts && len(args)-1 == len(r.Listed)
	case rehearsedRow:
		r.rehearsal = parseRehearsal(args)
		return r.rehearsal != nil && r.header.Level >= level.Rehearsals
	case pastRow:
		r.Past = args[1]
		return r.header.Level >= level.Pasts
	case skipRow:
		n, ok := cache.ParseInt(args[1])
		r.tick += n
		return ok && r.header.Level >= level.Timing
	case boundRow:
		r.bound, ok = parseMebibytes(args[1])
		if r.spare = 0; ok && len(args) > 2 {
			r.spare, ok = parseMebibytes(args[2])
			return ok && len(args) == 3 && r.header.Level >= level.Budget
		}
		return ok && r.header.Level >= level.Bounds
	case selectRow:
		db, ok := cache.ParseInt(args[1])
		r.db = int(db)
		return ok && db >= 0 && db < int64(databases)
	}
	r.rehearsal = nil // may be left over from a skipped write
	r.txn, r.begun, r.skips = cmd == multiRow, false, false
	if r.txn && len(args) == 2 {
		index, ok := cache.ParseInt(args[1])
		r.skips = uint64(index) != r.index
		return ok
	}
	return true
}

func parseMebibytes(text []byte) (cache.Mebibytes, bool) {
	n, ok := cache.ParseInt(text)
	return cache.Mebibytes(n), ok && int64(cache.Mebibytes(n)) == n
}

// resolve replaces *arg, if it is a number, with the earlier script argument that it refers to. It reports false if
// there is no such script.
func (r *Reader) resolve(arg *[]byte) bool {
	number, isNumber := cache.ParseInt(*arg)
	switch {
	case !isNumber:
		r.scripts.add(*arg)
	case number < 0 || number >= int64(r.scripts.n):
		return false
	default:
		*arg = r.scripts.texts[number]
	}
	return true
}
