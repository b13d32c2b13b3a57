package session

import (
	"slices"
	"strconv"
	"strings"

	"duva/cache"
	"duva/resp"
)

const (
	// chainWord begins a leg on the connection to its leader: CHAIN number-of-commands [shard ...]. It has no reply.
	chainWord = "chain"

	// errChainBroken replaces MOVED in a chain.
	errChainBroken = "MOVED the pipeline must continue at the next leader"
)

// chain is a Leg as the node that runs it sees it. Once this node has refused a command because it does not lead the
// shard, it refuses the later commands for that shard, too. Otherwise it could win the lead in between, and they would
// overtake the refused command, which the sender repeats.
//
// The sender repeats all later commands of the shard as it knows it. So if it does not know of a split, none of them
// may run: one child could refuse a command while the other runs the next.
type chain struct {
	left   int   // commands that have not been parsed; -1: the last command did not belong to the chain
	broken []int // shards with a refused command
	born   []int // the shards of the leg that splits have created
}

func (l *Leg) appendChain(to []byte) []byte {
	r, words := l.round, 2
	born := func(n int) bool { return r.LegOf(n) == l && r.targets[n] >= r.routes.Layout.Shards }
	for n := range r.targets {
		if born(n) {
			words++
		}
	}
	to = appendNumber(resp.AppendBulkString(resp.AppendArray(to, words), chainWord), len(l.calls))
	for n, shard := range r.targets {
		if born(n) {
			to = appendNumber(to, shard)
		}
	}
	return to
}

func appendNumber(to []byte, n int) []byte {
	var digits [20]byte
	return resp.AppendBulk(to, strconv.AppendInt(digits[:0], int64(n), 10))
}

// beginsChain takes each command of another node, and reports whether it is chainWord.
func (s *Session) beginsChain(args [][]byte) bool {
	if len(args) < 2 || string(args[0]) != chainWord {
		if s.chain != nil {
			s.chain.left = max(s.chain.left-1, -1)
		}
		return false
	}
	if s.chain == nil {
		s.chain = new(chain)
	}
	n, _ := cache.ParseInt(args[1])
	s.chain.left, s.chain.broken = int(n), s.chain.broken[:0]
	s.chain.born = s.chain.born[:0]
	for _, arg := range args[2:] {
		shard, _ := cache.ParseInt(arg)
		s.chain.born = append(s.chain.born, int(shard))
	}
	return true
}

// redirectInOrder is redirect for a command that may belong to a chain.
func (s *Session) redirectInOrder(to *Routes, cmd *cache.Command, args [][]byte) (text string, waits bool) {
	text, waits = s.redirect(to, cmd, args)
	if !s.chained() || text == "" && len(s.chain.broken) == 0 && !to.HasSplit() {
		return text, waits
	}
	l, shard := to.Layout, ShardOf(to.Layout, cmd, args)
	switch {
	case slices.ContainsFunc(s.chain.broken, func(broken int) bool { return covers(l, broken, l.FirstSlot(shard)) }):
		return errChainBroken, false
	case shard >= l.Shards && !slices.Contains(s.chain.born, shard):
		text, waits = errSplit, false
	}
	return s.breakChainOf(shard, text), waits
}

// breakChainOf takes the error of a command for a shard, and replaces it if the sender of a chain will repeat the
// command.
func (s *Session) breakChainOf(shard int, text string) string {
	if !s.chained() || text == "" || !strings.HasPrefix(s.worded(text), "MOVED ") {
		return text
	}
	s.chain.broken = append(s.chain.broken, shard)
	return errChainBroken
}

func (s *Session) chained() bool { return s.chain != nil && s.chain.left >= 0 }
