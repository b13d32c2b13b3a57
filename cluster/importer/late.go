package importer

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"duva/cache"
	"duva/resp"
)

// A command runs here later than it ran on the source, by minutes if the dump is still loading. In that time a key may
// expire here, even though it still existed on the source when the command ran, and may have been given a new deadline
// there. So a Plan tracks each key's deadline, and sets aside the keys of a command that came too late, to be copied
// from the source. Most of those copies turn out to be unnecessary, because the key expires on the source too, which
// then sends DEL.

const (
	// clockMargin is how far, in milliseconds, another node's clock may be ahead of this one's.
	clockMargin = 100

	// maxKeys limits the number of keys with a deadline in each database, and the number of keys set aside. Beyond it
	// the import fails.
	maxKeys = 1<<31 - 1
)

// Result is the outcome of a command that was sent on a lane (a pipelined connection).
type Result struct {
	Fault          string       // the error reply, or the reason why there is no reply; "" on success
	Sent, Received cache.Millis // when the command was sent and when its reply arrived
}

// place identifies one of a command's keys.
type place struct {
	db   int
	name []byte
	hash uint64
}

// Ended handles the result of a command, which is encoded as by resp.AppendCommand. Each lane's results must be
// reported in order. An error ends the import.
func (p *Plan) Ended(db int, command []byte, r Result) error {
	p.args, _, _ = resp.CutCommand(p.args[:0], command)
	args, cmd := p.args, p.table.Find(p.args)
	if cmd == nil || cmd.Flags&cache.Write == 0 || harmless(r.Fault) {
		return nil
	}
	keys := p.places(db, cmd, args)
	doubtful := func(k place) bool {
		_, aside := p.aside[Key{k.db, string(k.name)}]
		deadline, ok := p.deadlines[k.db][k.hash]
		return aside || ok && deadline <= r.Received+clockMargin || p.mayMissFields(cmd, args, k, r.Received+clockMargin)
	}
	switch {
	case r.Fault == "" && overwrites(cmd, args):
		for _, k := range keys {
			p.replaced(k)
		}
	// If one key may have expired or is set aside, the command may have given its other keys wrong values too.
	case slices.ContainsFunc(keys, doubtful):
		for _, k := range keys {
			if err := p.putAside(Key{k.db, string(k.name)}, untilReplaced); err != nil {
				return err
			}
		}
		if isValueError(r.Fault) {
			return nil
		}
	}
	if r.Fault != "" {
		return p.Failed(db, command, r.Fault)
	}
	return p.noteDeadlines(db, cmd, args, keys, r.Sent)
}

// places returns a command's keys. For MOVE and COPY, the second one is the destination.
func (p *Plan) places(db int, cmd *cache.Command, args [][]byte) []place {
	keys := p.keys[:0]
	n, valid := cmd.CountKeys(args)
	for i := 0; valid && i < n; i++ {
		name := args[cmd.KeyAt(args, i)]
		keys = append(keys, place{db, name, p.target.Key(name).Hash})
	}
	if cmd.Has(cache.TwoDatabases) {
		if cmd.HasOneKey() {
			keys = append(keys, keys[0])
		}
		call := cache.Call{Cmd: cmd, Args: args, DB: db}
		keys[1].db = call.Target()
	}
	p.keys = keys
	return keys
}

func number(arg []byte) int {
	n, _ := cache.ParseInt(arg)
	return int(n)
}

// overwrites reports whether a command replaces its keys' values and deadlines regardless of the old ones.
func overwrites(cmd *cache.Command, args [][]byte) bool {
	return cmd.Has(cache.Overwrites) || cmd.Name == "set" && (len(args) == 3 || isLifetime(args[3]))
}

// isValueError reports whether an error reply has one of the codes that a missing key or an unexpected value causes.
// Such a command has had no effect.
func isValueError(errMsg string) bool {
	code, _, _ := strings.Cut(errMsg, " ")
	return code == "ERR" || code == "WRONGTYPE" || code == "NOGROUP" || code == "BUSYGROUP" || code == "BUSYKEY"
}

// replaced records that a command has overwritten or deleted a key. Its old deadlines no longer apply, and it needs no
// copy if it was set aside only until it is replaced.
func (p *Plan) replaced(k place) {
	delete(p.deadlines[k.db], k.hash)
	delete(p.deadlines[k.db], k.fields().hash)
	if until, ok := p.aside[Key{k.db, string(k.name)}]; ok && until == untilReplaced {
		delete(p.aside, Key{k.db, string(k.name)})
	}
}

// noteDeadlines tracks the deadlines that a command has set or moved. A key can also lose its deadline in ways that are
// not tracked, which at worst causes an unnecessary copy.
func (p *Plan) noteDeadlines(db int, cmd *cache.Command, args [][]byte, keys []place, now cache.Millis) error {
	if err := p.noteFieldDeadlines(cmd, args, keys, now); err != nil {
		return err
	}
	switch {
	case cmd.Has(cache.Flushes):
		flushed := func(other int) bool { return cmd.Empties(other, db) }
		maps.DeleteFunc(p.deadlines, func(db int, _ map[uint64]cache.Millis) bool { return flushed(db) })
		maps.DeleteFunc(p.aside, func(k Key, until stay) bool { return flushed(k.DB) && until == untilReplaced })
	case cmd.Has(cache.Swaps):
		return p.swap(number(args[1]), number(args[2]))
	case cmd.Name == "persist":
		delete(p.deadlines[db], keys[0].hash)
	case cmd.Has(cache.Transfers):
		deadline, ok := p.deadlines[db][keys[0].hash]
		if !cmd.Has(cache.KeepsSource) {
			delete(p.deadlines[db], keys[0].hash)
		}
		if ok {
			return p.noteDeadline(keys[1], deadline)
		}
		delete(p.deadlines[keys[1].db], keys[1].hash)
	default:
		if deadline, ok := deadlineOf(cmd, args, now); ok {
			return p.noteDeadline(keys[0], deadline)
		}
	}
	return nil
}

func (p *Plan) noteDeadline(k place, deadline cache.Millis) error {
	if p.deadlines[k.db] == nil {
		p.deadlines[k.db] = map[uint64]cache.Millis{}
	}
	if len(p.deadlines[k.db]) >= maxKeys {
		return fmt.Errorf("more than %d keys of the source have a deadline: start with its dump instead", maxKeys)
	}
	p.deadlines[k.db][k.hash] = deadline
	return nil
}

// swap handles a SWAPDB. A key that is set aside in one of the two databases is set aside in the other one too. We
// cannot simply move it, because a command after the SWAPDB may have set it aside, in which case its database is
// already correct.
func (p *Plan) swap(a, b int) error {
	p.deadlines[a], p.deadlines[b] = p.deadlines[b], p.deadlines[a]
	for _, k := range p.Aside() {
		if k.DB == a || k.DB == b {
			if err := p.putAside(Key{a + b - k.DB, k.Name}, p.aside[k]); err != nil {
				return err
			}
		}
	}
	return nil
}

// deadlineOf returns the deadline that a command gives its key if it runs at now.
func deadlineOf(cmd *cache.Command, args [][]byte, now cache.Millis) (deadline cache.Millis, ok bool) {
	at, seconds, absolute := 2, cmd.Has(cache.TakesSeconds), cmd.Has(cache.TakesUnixTime)
	switch {
	case cmd.Has(cache.TakesPayload):
		if number(args[at]) == 0 {
			return 0, false
		}
		absolute = slices.ContainsFunc(args[4:], func(arg []byte) bool { return cache.Is(arg, "absttl") })
	// INCREX and MSETEX do not get here: the source replicates the former as SET, and we translate the latter to SET.
	case cmd.Name == "set", cmd.Has(cache.MayRetime):
		if at = len(args) - 1; !cmd.AllowsArity(len(args)-2) || !isLifetime(args[at-1]) {
			return 0, false
		}
		seconds, absolute = isAny(args[at-1], "ex", "exat"), isAny(args[at-1], "exat", "pxat")
	case !cmd.Has(cache.TakesSeconds | cache.TakesMillis), cmd.Group == "hash":
		return 0, false
	}
	return timeOf(args[at], seconds, absolute, now)
}

// timeOf converts a TTL or timestamp argument to a deadline.
func timeOf(arg []byte, seconds, absolute bool, now cache.Millis) (deadline cache.Millis, ok bool) {
	deadline, ok = cache.ParseInt(arg)
	if seconds {
		deadline *= 1000
	}
	if !absolute {
		deadline += now
	}
	return deadline, ok
}
