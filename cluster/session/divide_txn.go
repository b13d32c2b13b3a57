package session

import (
	"bytes"
	"cmp"
	"slices"
	"strings"

	"duva/cache"
	"duva/cluster/internal/level"
	"duva/resp"
)

// Libraries wrap the batches of a cache in transactions. If spread-keys names all keys of one, and the client watches
// none, the session divides it by shard. Each part is a transaction, so a value never lacks its TTL:
//
//	MSET a 1 b 2, EXPIRE a 60, EXPIRE b 60   ->   MSET a 1, EXPIRE a 60   and   MSET b 2, EXPIRE b 60
//
// This file plans the parts and joins their replies. divide_txn_part.go runs a part.

const errPartlyRun = "UNKNOWN the transaction may have taken effect in only some of its shards: "

// keyTest reports whether a key is of some sort under the list of a layout.
type keyTest func(l *cache.Layout, key []byte) bool

// cachedKey reports whether the list names a key, or would name it without its hash tag. Braces in the key of a cache
// often come from the text of a user, as in cache:search:{x}. They put the key into the home, but it may be in a batch.
func cachedKey(l *cache.Layout, key []byte) bool {
	untagged, _, _ := bytes.Cut(key, []byte("{"))
	return l.Spreads(untagged) || l.Spreads(key)
}

// divisibleKeys returns the test for the keys that the leaders accept in a divided transaction.
func (sh *Shared) divisibleKeys() keyTest {
	if to := sh.Routes(); to != nil && to.Level >= level.BracedBatches {
		return cachedKey
	}
	return (*cache.Layout).Spreads
}

// divisible reports whether a command may be in a divided transaction.
func (sh *Shared) divisible(cmd *cache.Command, args [][]byte) bool {
	return sh.separableOn(cmd, args, sh.divisibleKeys())
}

// separableOn reports whether a command has only keys that pass a test, and each shard can run its share by itself.
func (sh *Shared) separableOn(cmd *cache.Command, args [][]byte, passes keyTest) bool {
	if !sh.Layout.HasSpread() || cmd.Scope != cache.ScopeKeys || sh.audited[cmd.ID] {
		return false
	}
	keys, _ := cmd.CountKeys(args)
	for i := range keys {
		if !passes(sh.Layout, args[cmd.KeyAt(args, i)]) {
			return false
		}
	}
	return keys > 0 && (cmd.Separable(args) || !spansSlots(sh.Layout, cmd, args))
}

// divisibleTxn reports whether the open transaction has several slots, and may be divided.
func (s *Session) divisibleTxn() bool {
	indivisible := func(q queued) bool { return !s.shared.divisible(q.cmd, q.args) }
	return s.multi.slot == manySlots && s.watches == nil && !slices.ContainsFunc(s.multi.queue, indivisible)
}

// mayDivideTxn reports whether the session has a transaction, and divides it if its commands allow that.
func (s *Session) mayDivideTxn(to *Routes) bool {
	plain := s.multi != nil && s.watches == nil && s.tracking == 0
	return plain && s.sharded(to) && to.Member && to.Level >= level.Spread && s.seesWhole()
}

// dividesTxn reports whether EXEC divides the open transaction.
func (s *Session) dividesTxn(to *Routes) bool { return s.mayDivideTxn(to) && s.divisibleTxn() }

// dividedTxn is a divided transaction that is under way. Unlike a joiner, it keeps the bytes of the replies, because
// they may have any type.
type dividedTxn struct {
	layout   *cache.Layout
	planned  cache.Layout // by which parts is sorted
	commands []txnCommand
	parts    [][]txnKey // that have no reply yet; the keys of each are in the order of the transaction
}

// txnCommand is a command of a dividedTxn, with its reply so far.
type txnCommand struct {
	queued
	separated bool // each key goes to its own shard; otherwise the first key stands for all
	refused   bool // the user has lost the right to it

	reply  []byte   // the last one that is no error
	fault  string   // the first error
	sum    int64    // of the integers in the replies
	values [][]byte // of a separated MGET
}

// txnKey is a key of a dividedTxn.
type txnKey struct {
	of    *txnCommand
	place int // among the keys of the command
}

func (k txnKey) name() []byte { return k.of.args[k.of.cmd.KeyAt(k.of.args, k.place)] }

func (k txnKey) writes() bool { return k.of.cmd.Flags&cache.Write != 0 }

// divideTxn begins the division of the open transaction. It returns false if the round has other commands.
func (s *Session) divideTxn(r *Round, args [][]byte) bool {
	if len(r.calls) > 0 {
		return false
	}
	s.multi.keep()
	d := &division{cmd: s.shared.exec, args: cloneArgs(args), serial: !r.supplied(), forwards: true}
	t := &dividedTxn{layout: &d.layout, commands: make([]txnCommand, len(s.multi.queue))}
	var all []txnKey
	for i, q := range s.multi.queue {
		c := &t.commands[i]
		c.queued, c.fault = q, s.recheck(s.db, q.cmd, q.args, true)
		c.refused, c.separated = c.fault != "", spansSlots(s.shared.Layout, q.cmd, q.args)
		if c.refused {
			continue
		}
		keys := 1
		if c.separated {
			keys, _ = q.cmd.CountKeys(q.args)
		}
		if c.separated && q.cmd.Has(cache.GetsStrings) {
			c.values = make([][]byte, keys)
		}
		for place := range keys {
			all = append(all, txnKey{c, place})
		}
	}
	t.parts = [][]txnKey{all}
	d.vital = slices.ContainsFunc(all, txnKey.writes)
	s.endMulti()
	d.txn, d.silent, s.division = t, s.mute.next(), d
	s.nextPart()
	return true
}

// next returns the next part, or nil after the last one.
func (t *dividedTxn) next() [][]byte {
	if *t.layout != t.planned {
		t.parts, t.planned = partition(t.layout, slices.Concat(t.parts...), txnKey.name), *t.layout
	}
	return t.beside(0)
}

func (t *dividedTxn) beside(i int) [][]byte {
	if i >= len(t.parts) {
		return nil
	}
	keys, row := t.parts[i], readingTxnPart
	if slices.ContainsFunc(keys, txnKey.writes) {
		row = writingTxnPart
	}
	part := [][]byte{[]byte(row.Name), number(t.layout.Shard(t.layout.Slot(keys[0].name())))}
	for len(keys) > 0 {
		c, places := firstCommand(keys)
		args := c.args
		if c.separated {
			args = c.cmd.Part(args, places)
		}
		part = append(append(part, number(len(args))), args...)
		keys = keys[len(places):]
	}
	return part
}

// firstCommand returns the command of the first key, and the places of the keys that belong to it.
func firstCommand(keys []txnKey) (c *txnCommand, places []int) {
	c = keys[0].of
	for i := 0; i < len(keys) && keys[i].of == c; i++ {
		places = append(places, keys[i].place)
	}
	return c, places
}

// endTxnParts takes the replies to the next n parts of a transaction.
func (d *division) endTxnParts(n int) {
	t, replies := d.txn, d.reply
	if d.fault != "" { // collect has dropped some bytes
		replies = nil
	}
	ended := t.parts[:n]
	t.parts = t.parts[n:]
	for _, keys := range ended {
		var scanner resp.Scanner
		length, complete, _ := scanner.Scan(replies)
		fault := errOutcomeUnknown
		if complete {
			fault = errorIn(replies[:length])
		}
		switch fault {
		case "":
			addTxnReplies(keys, replies[:length])
		case errSplit:
			t.parts = append(t.parts, keys)
		default:
			d.fault = cmp.Or(d.fault, fault)
		}
		if complete {
			replies = replies[length:]
		}
		mayHaveRun := fault == "" || strings.HasPrefix(fault, "UNKNOWN ")
		d.changed = d.changed || mayHaveRun && slices.ContainsFunc(keys, txnKey.writes)
	}
}

// errorIn returns the text of a reply that is an error, or else "".
func errorIn(reply []byte) string {
	if reply[0] != '-' {
		return ""
	}
	return string(bytes.TrimSpace(reply[1:]))
}

// addTxnReplies passes the elements of the reply to a part to their commands.
func addTxnReplies(keys []txnKey, array []byte) {
	_, elements, _ := bytes.Cut(array, []byte("\n"))
	for len(keys) > 0 {
		c, places := firstCommand(keys)
		reply, rest := cutReply(elements)
		c.add(places, reply)
		keys, elements = keys[len(places):], rest
	}
}

// add takes the reply for some keys of the command.
func (c *txnCommand) add(places []int, reply []byte) {
	if fault := errorIn(reply); fault != "" {
		c.fault = cmp.Or(c.fault, fault)
		return
	}
	c.reply = reply
	line, elements, _ := bytes.Cut(reply, []byte("\r\n"))
	switch {
	case c.values != nil:
		for _, place := range places {
			c.values[place], elements = cutReply(elements)
		}
	case line[0] == ':':
		n, _ := cache.ParseInt(line[1:])
		c.sum += n
	}
}

// join appends the reply to the whole command.
func (c *txnCommand) join(to *resp.Reply) {
	switch {
	case c.fault != "" && c.reply != nil && c.cmd.Flags&cache.Write != 0:
		to.Error(partlyDone(c.fault))
	case c.fault != "":
		to.Error(c.fault)
	case c.values != nil:
		to.Array(len(c.values))
		for _, value := range c.values {
			to.Raw(value)
		}
	case c.reply[0] == ':' && countsKeys(c.cmd):
		to.Int(c.sum)
	default:
		to.Raw(c.reply)
	}
}

// concludeTxn is concludeDivision for a transaction. The calls are those of an Exec round, so that the statistics and
// MONITOR show the client's commands.
func (s *Session) concludeTxn(r *Round) {
	d := s.division
	answer := func(cmd *cache.Command, args [][]byte, reply func(*resp.Reply)) *call {
		c := s.addOwn(r)
		reply(&r.mine)
		c.Cmd, c.Args, c.DB, c.silent, c.To = cmd, args, s.db, d.silent, r.mine.End(c.From)
		return c
	}
	r.mine.Vital = d.vital
	if d.fault != "" && d.changed {
		d.fault = errPartlyRun + strings.TrimPrefix(strings.TrimPrefix(d.fault, "UNKNOWN "), errDiscarded)
	}
	if d.fault != "" {
		answer(d.cmd, d.args, func(to *resp.Reply) { to.Error(d.fault) })
	} else {
		r.exec = exec{on: true, header: len(r.calls)}
		r.heldKeys = maxHoldKeys // no other command joins the round
		answer(nil, nil, func(to *resp.Reply) { to.Array(len(d.txn.commands)) })
		for i := range d.txn.commands {
			c := &d.txn.commands[i]
			answer(c.cmd, c.args, c.join).refused = c.refused
		}
		answer(d.cmd, d.args, func(*resp.Reply) {})
	}
	r.mine.Vital = false
	r.silence, s.division, s.last = d.silent, nil, d.cmd
}
