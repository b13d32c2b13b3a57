package cache

import (
	"bytes"
	"math/bits"

	"duva/cache/hyperloglog"
	"duva/cache/internal/module"
	"duva/cache/stream"
	"duva/persist/rdb"
	"duva/resp"
)

// Work is an estimate of the time that a command takes, in nanoseconds of a typical processor. Scripts have a budget of it.
//
// All replicas must end a script at the same command. So Work follows only from the arguments and from the content of keys, and never from
// their layout in memory, which differs after a snapshot. It is a part of the effect of log entries: another estimate needs a new level.
//
// Work leaves out what a script counts by itself: the length of the arguments and of the reply. It also leaves out the removal of elements,
// because a script can remove only those that exist or that it has added.
type Work = int

// Amounts of work.
const (
	bytesPerWork = 4   // to copy or compare
	bitsPerWork  = 128 // to count or search

	compareWork   = 3 // for an element of a list that is searched
	copyWork      = module.CopyWork
	matchWork     = 40 // for each unit of Pattern.work
	combineWork   = module.CombineWork
	scoreWork     = module.ScoreWork
	placeWork     = 100 // for a member whose distance is computed
	sortWork      = 15  // for an element, and each doubling of their number
	keyWork       = module.KeyWork
	cellWork      = 3      // for a cell in the table of LCS
	floatWork     = 1500   // for arithmetic with the precision of long double
	exponentWork  = 30_000 // for the conversion of a number whose exponent may have four digits
	nodeWork      = module.NodeWork
	registersWork = 40_000
	databasesWork = 2_000
	selfTestWork  = 1_000_000_000
)

// realWorkLevel is the first level on which a command that may end early, or may skip a part of its keys, counts only
// the work that it does.
const realWorkLevel = 12

// Cost estimates the work of a command. The zero value is right for a command that looks at no more than its arguments and its reply,
// or that counts the rest while it runs: see Space.examined.
type Cost struct {
	before func(m meter) // looks at the keys that the command is about to read
	after  func(m meter) // looks at the key that it has written
}

// CostOf returns the cost of a command.
func CostOf(cmd *Command) Cost { return cmd.facts().cost }

// The costs in the rows of commands.
var (
	unionCost       = Cost{before: func(m meter) { m.all(combineWork) }}
	scoredUnionCost = Cost{before: func(m meter) { m.all(scoreWork) }}
	interCost       = Cost{before: func(m meter) { m.probes(m.smallest(), combineWork) }}
	scoredInterCost = Cost{before: func(m meter) { m.probes(m.smallest(), scoreWork) }}
	diffCost        = Cost{before: func(m meter) { m.probes(&m.sources()[0], combineWork) }}
	scoredDiffCost  = Cost{before: func(m meter) { m.probes(&m.sources()[0], scoreWork) }}
	copyCost        = Cost{before: meter.copy}
	dumpCost        = Cost{before: func(m meter) { m.weigh(&m.call.Keys[0], combineWork) }}
	renameCost      = Cost{before: meter.rename}
	sortingCost     = Cost{before: meter.sort, after: meter.stored}
	storeCost       = Cost{after: meter.stored}
	createCost      = Cost{after: meter.created}
	bitOpCost       = Cost{before: meter.bitSources, after: meter.bitResult}
	lcsCost         = Cost{before: meter.lcs}
	registersCost   = fixed(registersWork)
	sketchCost      = Cost{before: meter.sketches}
	selfTestCost    = fixed(selfTestWork)
	floatCost       = Cost{before: meter.float, after: meter.digits}
	nodesCost       = Cost{before: meter.nodes}
	databasesCost   = fixed(databasesWork)
	scoreCost       = fixed(2 * scoreWork)
	addEntryCost    = Cost{before: meter.addEntry}
	entriesCost     = Cost{before: func(m meter) { m.spend(nodeWork); m.spend(scoreWork) }}
	argumentsCost   = Cost{before: func(m meter) { m.spend(keyWork * len(m.call.Args)) }}
)

// fixed returns the cost of a command that takes the same time for each of its keys.
func fixed(work Work) Cost {
	return Cost{before: func(m meter) { m.spend(work * max(1, len(m.call.Keys))) }}
}

// examined counts work of a call that depends on how far it has to search.
func (s *Space) examined(c *Call, work Work) { s.storeOf(c).work += work }

// performed is examined for work that a Cost counts in advance below realWorkLevel.
func (s *Space) performed(c *Call, work Work) {
	if !c.Below(realWorkLevel) {
		s.examined(c, work)
	}
}

// meter passes the work of a call to spend, which may panic to end the script.
type meter struct {
	space *Space
	call  *Call
	spend func(Work)
}

// sources returns the keys that a command combines.
func (m meter) sources() []Key {
	if m.call.Cmd.Flags&Write != 0 && len(m.call.Keys) > 1 {
		return m.call.Keys[1:]
	}
	return m.call.Keys
}

// all counts a command that reads all elements of its sources.
func (m meter) all(each Work) {
	sources := m.sources()
	for i := range sources {
		m.weigh(&sources[i], each)
	}
}

// smallest returns the first source with the fewest elements.
func (m meter) smallest() *Key {
	sources := m.sources()
	least, fewest := 0, m.elements(&sources[0])
	for i := range sources {
		if n := m.elements(&sources[i]); n < fewest {
			least, fewest = i, n
		}
	}
	return &sources[least]
}

// elements returns the number of elements in a list, a hash, a set or a sorted set, and otherwise 0.
func (m meter) elements(k *Key) int {
	it, ok := m.space.find(m.call, k)
	if !ok || !it.hasElements() || it.kind() == KindStream {
		return 0
	}
	v := it.container()
	return v.Len()
}

// probes counts a command that looks for the elements of one key in all of its sources. From realWorkLevel on, the
// command counts its probes while it runs, because LIMIT or the first sources may spare it most of them.
func (m meter) probes(k *Key, each Work) {
	it, ok := m.space.find(m.call, k)
	if !ok {
		return
	}
	sources := len(m.sources())
	if m.call.Below(realWorkLevel) {
		m.spend(it.extent().work(each) * sources)
		return
	}
	// A small key counts less, because the sum must stay within the earlier price after a script's discount.
	m.spend(min(m.elements(k)/2*each, openingWork) * sources)
	if sources > 2 { // nothing interrupts the command, so it must not begin if its many keys may take very long
		x, _ := it.estimate(workSamples)
		if most := x.work(each) * (sources - 2); most > endlessWork {
			m.spend(most)
		}
	}
}

const (
	openingWork = 1_000 // to open a source
	workSamples = 64    // elements from which the bytes of a key are estimated
	endlessWork = 10e9  // twice as much as any script may spend
)

// copy counts COPY, unless it will refuse to replace its destination.
func (m meter) copy() {
	if len(m.call.Args) > 3 || !m.findsDestination() {
		m.weigh(&m.call.Keys[0], copyWork)
	}
}

// findsDestination reports whether the second key exists. It is false below realWorkLevel.
func (m meter) findsDestination() bool {
	return !m.call.Below(realWorkLevel) && m.space.Exists(m.call.DB, &m.call.Keys[1], m.call.Now)
}

// bitSources counts the sources of BITOP, which it reads as fast as BITCOUNT does.
func (m meter) bitSources() {
	if m.call.Below(realWorkLevel) {
		m.all(0)
		return
	}
	sources := m.sources()
	for i := range sources {
		m.spend(m.length(&sources[i]) / (bitsPerWork / 8))
	}
}

// bitResult counts the string that BITOP has built.
func (m meter) bitResult() {
	if m.call.Below(realWorkLevel) {
		m.created()
		return
	}
	m.weigh(&m.call.Keys[0], 0)
}

// sketches counts PFCOUNT and PFMERGE below realWorkLevel. Later they count their work while they run.
func (m meter) sketches() {
	if m.call.Below(realWorkLevel) {
		registersCost.before(m)
	}
}

// The work on HyperLogLogs.
const (
	tallyWork = 4_000  // to estimate the elements from all registers
	packWork  = 20_000 // to store all registers
	raiseWork = 60     // for each byte of a sparse result, whose registers are set one by one
)

// sketchWork returns the work to read the registers of a HyperLogLog.
func sketchWork(b []byte) Work {
	if hyperloglog.Dense(b) {
		return 2_000
	}
	return min(300+12*len(b), registersWork/2)
}

// comparedBytes returns the bytes of each element that count when a call searches its list for a text. An element of
// another length is not compared at all.
func (s *Space) comparedBytes(c *Call, text []byte, compared int) int {
	if c.Marks&Scripted == 0 || c.Below(realWorkLevel) || len(text)*compared < 1<<20 { // a sample would not pay
		return len(text)
	}
	it, _ := s.find(c, &c.Keys[0])
	x, _ := it.estimate(workSamples)
	return min(len(text), x.bytes/x.elements)
}

// weigh counts the elements and the bytes of a key.
func (m meter) weigh(k *Key, each Work) {
	if it, ok := m.space.find(m.call, k); ok {
		m.spend(it.extent().work(each))
	}
}

// created counts the value of the first key, which the command has built.
func (m meter) created() { m.weigh(&m.call.Keys[0], scoreWork) }

// stored counts the value that the option STORE has built.
func (m meter) stored() {
	if len(m.call.Keys) > 1 {
		m.weigh(&m.call.Keys[1], keyWork)
	}
}

// annexLevel is the first level on which RENAME in a script reads only a sample, and counts at most renameWork.
const annexLevel = 6

const renameWork = 2_000_000 // to copy a container that is just too small for an annex

// rename counts a copy unless both names have the same slot, because they may have different owners on some node.
// It ignores spread-keys, in which replicas may differ before the first split.
func (m meter) rename() {
	keys := m.call.Keys
	switch it, ok := m.space.find(m.call, &keys[0]); {
	case !ok || Slot(keys[0].Bytes) == Slot(keys[1].Bytes):
	case m.call.Below(annexLevel):
		m.weigh(&keys[0], copyWork)
	case m.call.Cmd.Name == "renamenx" && m.findsDestination():
	case it.kind() == KindString && !m.call.Below(realWorkLevel): // a longer string is handed over without a copy
		m.spend(min(it.length(), resp.BlobBytes) / bytesPerWork)
	default:
		x, _ := it.estimate(workSamples)
		m.spend(min(x.work(copyWork), renameWork))
	}
}

// sort counts the elements that SORT reads and compares, and the lookups of BY and GET.
func (m meter) sort() {
	if m.call.Below(realWorkLevel) {
		m.sortAtWorst()
		return
	}
	k := &m.call.Keys[0]
	r, fault := parseSort(m.call.Cmd, m.call.Args)
	length := m.elements(k)
	if fault != "" || length == 0 {
		return
	}
	lookup := func(pattern []byte) Work { return 2*keyWork + len(pattern)/bytesPerWork }
	skipped, returned := r.window(length)
	for _, pattern := range r.get {
		m.spend(returned * lookup(pattern))
	}
	it, _ := m.space.find(m.call, k)
	if r.unsorted && it.kind() != KindSet { // a script gets a set sorted anyway
		m.spend(skipped/skipsPerWork + returned*combineWork)
		return
	}
	each := sortWork * bits.Len(uint(length))
	if r.by != nil {
		each += lookup(r.by)
	}
	x := it.extent()
	if r.alpha && r.by == nil { // texts with a common beginning are compared in full, so their bytes have no margin
		x.bytes *= 3
	}
	m.spend(x.work(each))
}

// skipsPerWork is the number of elements before the offset of an unsorted SORT that count as one unit of work.
const skipsPerWork = 8

// sortAtWorst counts the comparisons of SORT, and a lookup of each element for each option.
func (m meter) sortAtWorst() {
	k, options := &m.call.Keys[0], m.call.Args[2:]
	each := sortWork*bits.Len(uint(m.elements(k))) + keyWork*(len(options)/2)
	for _, option := range options {
		each += len(option) / bytesPerWork
	}
	m.weigh(k, each)
}

// lcs counts the table of LCS, unless the command refuses its size.
func (m meter) lcs() {
	if cells := m.length(&m.call.Keys[0]) * m.length(&m.call.Keys[1]); cells <= maxStringBytes/4 {
		m.spend(cells * cellWork)
	}
}

// float counts the addition of the last argument.
func (m meter) float() {
	number := m.call.Args[len(m.call.Args)-1]
	m.spend(floatWork + sortWork*len(number))
	if at := bytes.IndexAny(number, "eEpP"); at >= 0 && len(number)-at > len("e-99") {
		m.spend(exponentWork)
	}
}

// digits counts the conversion of the number in the reply.
func (m meter) digits() { m.spend(sortWork * m.call.Reply.Len()) }

// addEntry counts a command that adds an entry to a stream. Its options may remove some, which searches a node.
func (m meter) addEntry() {
	if args := m.call.Args; Is(args[2], "maxlen") || Is(args[2], "minid") || Is(args[2], "nomkstream") {
		m.spend(nodeWork)
	}
	m.spend(scoreWork)
}

// countedNodes is the greatest number of nodes that XINFO STREAM visits.
const countedNodes = 10_000

// nodes counts the visit of the nodes of a stream. A snapshot keeps the nodes, because they determine how XTRIM with ~ works.
func (m meter) nodes() {
	if it, ok := m.space.find(m.call, &m.call.Keys[0]); ok && it.kind() == KindStream {
		v := it.container()
		entries, _ := stream.Open(&v, nil)
		m.spend(min(entries.Nodes, countedNodes) * combineWork)
	}
}

// length returns the length of a string, and otherwise 0.
func (m meter) length(k *Key) int {
	if it, ok := m.space.find(m.call, k); ok && it.kind() == KindString {
		return it.length()
	}
	return 0
}

// extent is the size of a value as clients can see it.
type extent struct{ elements, bytes int }

// add counts one more element.
func (x *extent) add(element []byte) {
	x.elements++
	x.bytes += len(element)
}

// work returns the work of a command that reads all bytes, and needs some work for each element. A command that needs more
// for an element also hashes or compares its bytes.
func (x extent) work(each Work) Work {
	return x.elements*each + x.bytes/bytesPerWork*(1+each/combineWork)
}

// extent reads all elements of a container.
func (it item) extent() (x extent) {
	if !it.hasElements() {
		return extent{bytes: it.length()}
	}
	v, row := it.container(), it.row()
	if row.extent != nil {
		x.elements, x.bytes = row.extent(&v)
		return x
	}
	row.each(&v, 0, row.len(&v), func(e *rdb.Element) bool {
		x.elements++
		x.bytes += len(e.Text) + len(e.Value)
		return true
	})
	return x
}
