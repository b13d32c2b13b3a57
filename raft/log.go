package raft

import "math/bits"

// entryLog is the part of the log that a replica keeps in memory: the terms of all entries after base (as runs), and
// the newest entries with their chain hashes.
//
//	base          first              last
//	 |--- runs: terms of all --------|
//	 |             |--- ents, chain -|
//
// ents and chains reuse their memory: a slice of them is valid until the next change.
type entryLog struct {
	runs  []Run // runs[0] begins at base
	past  []Run // the history up to the newest snapshot, or to the seal of the parent; it never changes in place
	base  Point // without Config and Self
	last  Index
	first Index // the first entry in ents; last+1: there is none

	head   int // position of the first entry in ents and chains
	ents   []Entry
	chains []uint64 // the hash of the log up to each of ents
	before uint64   // the hash of the log up to first-1
	bytes  int      // cost of the entries in memory
}

// startChain is the first input of the chain hash.
const startChain = 0x9e3779b97f4a7c15

// mix is the multiply-and-fold step of wyhash. It is fast, but not cryptographic.
func mix(a, b uint64) uint64 {
	hi, lo := bits.Mul64(a^0xa0761d6478bd642f, b^0xe7037ed1a0b428db)
	return hi ^ lo
}

// NextChain returns the hash of the log up to e, given the hash up to the entry before it. The hash of an empty log
// is 0.
func NextChain(before uint64, e *Entry) uint64 {
	return mix(mix(before^startChain, uint64(e.Index)), uint64(e.Term)<<8^uint64(e.Kind)^uint64(e.Sum)<<32)
}

func (l *entryLog) reset(p Point) {
	*l = entryLog{
		runs: append(l.runs[:0], Run{p.Term, p.Index}), base: Point{Index: p.Index, Term: p.Term, Chain: p.Chain},
		last: p.Index, first: p.Index + 1, before: p.Chain, ents: l.ents[:0], chains: l.chains[:0],
	}
}

func (l *entryLog) lastTerm() Term { return l.runs[len(l.runs)-1].Term }

// term returns the term of entry i. It is known from base to last.
func (l *entryLog) term(i Index) (Term, bool) {
	if i > l.last || i < l.base.Index {
		return 0, false
	}
	k := len(l.runs) - 1
	for l.runs[k].First > i {
		k--
	}
	return l.runs[k].Term, true
}

// chain returns the hash of the log up to entry i, if that is in memory.
func (l *entryLog) chain(i Index) (uint64, bool) {
	switch {
	case i >= l.first && i <= l.last:
		return l.chains[l.head+int(i-l.first)], true
	case i == l.first-1:
		return l.before, true
	case i == l.base.Index:
		return l.base.Chain, true
	}
	return 0, false
}

func (l *entryLog) lastChain() uint64 {
	c, _ := l.chain(l.last)
	return c
}

// slice returns the entries (after, to], or nil if they are not all in memory.
func (l *entryLog) slice(after, to Index) []Entry {
	if after+1 < l.first || after >= to || to > l.last {
		return nil
	}
	at := l.head + int(after+1-l.first)
	return l.ents[at : at+int(to-after) : at+int(to-after)]
}

func (l *entryLog) append(e Entry) {
	chain := NextChain(l.lastChain(), &e)
	if e.Term != l.lastTerm() {
		l.runs = append(l.runs, Run{e.Term, e.Index})
	}
	l.ents = append(l.ents, e)
	l.chains = append(l.chains, chain)
	l.last = e.Index
	l.bytes += e.cost()
}

// truncate removes the entries after to. chain is the hash of the log up to to.
func (l *entryLog) truncate(to Index, chain uint64) {
	for l.runs[len(l.runs)-1].First > to {
		l.runs = l.runs[:len(l.runs)-1]
	}
	keep := l.head
	if to >= l.first {
		keep += int(to - l.first + 1)
	}
	for i := keep; i < len(l.ents); i++ {
		l.bytes -= l.ents[i].cost()
	}
	clear(l.ents[keep:])
	l.ents, l.chains = l.ents[:keep], l.chains[:keep]
	l.last = to
	if to < l.first {
		l.first, l.before = to+1, chain
	}
}

// rebase moves base to p, a later entry of the log, and drops the terms before it.
func (l *entryLog) rebase(p Point) {
	if p.Index <= l.base.Index {
		return
	}
	k := 0
	for k+1 < len(l.runs) && l.runs[k+1].First <= p.Index {
		k++
	}
	l.runs = append(l.runs[:0], l.runs[k:]...)
	l.runs[0] = Run{p.Term, p.Index}
	l.base = Point{Index: p.Index, Term: p.Term, Chain: p.Chain}
}

// trim removes the oldest entries from memory until the rest costs at most budget. It keeps all entries after to.
func (l *entryLog) trim(to Index, budget int) {
	for l.bytes > budget && l.first <= to && l.first <= l.last {
		l.before = l.chains[l.head]
		l.bytes -= l.ents[l.head].cost()
		l.ents[l.head] = Entry{}
		l.head++
		l.first++
	}
	if l.head == len(l.ents) {
		l.ents, l.chains, l.head = l.ents[:0], l.chains[:0], 0
	} else if l.head >= 32 && l.head*2 >= len(l.ents) {
		n := copy(l.ents, l.ents[l.head:])
		clear(l.ents[n:])
		copy(l.chains, l.chains[l.head:])
		l.ents, l.chains, l.head = l.ents[:n], l.chains[:n], 0
	}
}

// mostUnused limits Output.Unused. It leaves further entries out.
const mostUnused = 1024

// trim is entryLog.trim, and reports the commands that nobody needs any more.
func (m *Machine) trim(to Index, budget int) {
	l, done := &m.log, min(to, m.applied, m.disk.tail)
	if l.first > to || l.bytes <= budget {
		return
	}
	for i, bytes := l.head, l.bytes; i < len(l.ents) && bytes > budget && l.ents[i].Index <= done; i++ {
		e := &l.ents[i]
		bytes -= e.cost()
		if e.Kind == Command && len(m.out.Unused) < mostUnused {
			m.out.Unused = append(m.out.Unused, e.Data)
		}
	}
	l.trim(to, budget)
}

// keptEntries is the room that an idle log keeps. A busy one often looks idle at a heartbeat, and would grow again.
const keptEntries = 32

// relax removes all entries from memory, and releases the memory of ents and chains unless it is small.
func (l *entryLog) relax() {
	l.trim(l.last, 0)
	if l.first > l.last && cap(l.ents) > keptEntries {
		l.ents, l.chains, l.head = nil, nil, 0
	}
}

// runsUpTo returns the newest runs that begin at or before entry i, at most most of them.
func (l *entryLog) runsUpTo(i Index, most int) []Run {
	n := len(l.runs)
	for n > 0 && l.runs[n-1].First > i {
		n--
	}
	return l.runs[max(0, n-most):n]
}

// fork returns the last index at which this log and another one agree. runs are the other log's runs up to its entry
// last. If they do not reach back far enough, the result is where they begin. If it is before base, the other replica
// needs a snapshot.
func (l *entryLog) fork(runs []Run, last Index) Index {
	mine, theirs := len(l.runs)-1, len(runs)-1
	at := min(l.last, last)
	for theirs >= 0 {
		for mine > 0 && l.runs[mine].First > at {
			mine--
		}
		if runs[theirs].First > at {
			theirs--
			continue
		}
		if at < l.base.Index {
			return at
		}
		a, b := l.runs[mine], runs[theirs]
		if a.Term == b.Term {
			return at
		}
		if a.Term > b.Term {
			at = a.First - 1
		} else {
			at = b.First - 1
		}
		if at+1 == 0 { // a run began at 0: there is nothing before it
			return 0
		}
	}
	return at
}
