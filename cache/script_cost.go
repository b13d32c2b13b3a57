package cache

import (
	"bytes"
	"math/bits"

	"duva/cache/hyperloglog"
	"duva/cache/module"
	"duva/cache/stream"
	"duva/cache/types"
	"duva/persist/rdb"
	"duva/resp"
)

// Work estimates the time that a command takes, in nanoseconds on a typical CPU. Scripts have a Work budget.
//
// All replicas must abort a script at the same command. Work therefore depends only on the arguments and the content of
// keys, and never on their layout in memory, which differs after loading a snapshot. The effect of log entries depends
// on it, so changing an estimate requires a new feature level.
//
// Work excludes the lengths of the arguments and the reply, which the script counts itself. It also excludes removing
// elements, because a script can only remove elements that already exist or that it added.
type Work = int

// The cost of basic operations.
const (
	bytesPerWork = 4   // bytes copied or compared per unit of work
	bitsPerWork  = 128 // bits counted or searched per unit of work

	compareWork   = 3 // per element when searching a list
	copyWork      = module.CopyWork
	matchWork     = 40 // per unit of glob.Work
	combineWork   = module.CombineWork
	scoreWork     = module.ScoreWork
	placeWork     = 100 // per member whose distance is computed
	sortWork      = 15  // per element, times log2 of the number of elements
	keyWork       = module.KeyWork
	cellWork      = 3      // per cell of the LCS table
	floatWork     = 1500   // arithmetic with long double precision
	exponentWork  = 30_000 // converting a number whose exponent may have four digits
	nodeWork      = module.NodeWork
	registersWork = 40_000
	databasesWork = 2_000
	selfTestWork  = 1_000_000_000
)

// realWorkLevel is the first feature level at which a command that can end early, or skip part of its keys, is charged
// only for the work that it actually does.
const realWorkLevel = 12

// Cost estimates a command's work. The zero value is correct for a command that looks only at its arguments and its
// reply, or that counts any other work as it runs (see Space.examined).
type Cost struct {
	before func(m meter) // charges before the command runs
	after  func(m meter) // charges after the command has succeeded
}

// CostOf returns a command's cost.
func CostOf(cmd *Command) Cost { return cmd.facts().cost }

// The costs that command definitions refer to.
var (
	unionCost       = Cost{before: func(m meter) { m.all(combineWork) }}
	scoredUnionCost = Cost{before: func(m meter) { m.all(scoreWork) }}
	interCost       = Cost{before: func(m meter) { m.probes(m.smallest(), joinInter, combineWork) }}
	scoredInterCost = Cost{before: func(m meter) { m.probes(m.smallest(), joinInter, scoreWork) }}
	diffCost        = Cost{before: func(m meter) { m.probes(&m.sources()[0], joinDiff, combineWork) }}
	scoredDiffCost  = Cost{before: func(m meter) { m.probes(&m.sources()[0], joinDiff, scoreWork) }}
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

// fixed returns a Cost that charges the same work for each key.
func fixed(work Work) Cost {
	return Cost{before: func(m meter) { m.spend(work * max(1, len(m.call.Keys))) }}
}

// examined charges a running call for work that depends on how far it has to search.
func (s *Space) examined(c *Call, work Work) {
	s.storeOf(c).work += work
	c.noteWork(work)
}

// performed is like examined, but does nothing below realWorkLevel, where the command's Cost charges for the work in
// advance.
func (s *Space) performed(c *Call, work Work) {
	if !c.Below(realWorkLevel) {
		s.examined(c, work)
	}
}

// sieveLevel is the first feature level at which a difference is not charged for the lookups that its types.Sieve
// saves.
const sieveLevel = 13

// probed charges for the lookups of an intersection or a difference.
func (s *Space) probed(c *Call, p types.Probes, each Work) {
	x := extent{elements: p.Made, bytes: p.MadeBytes}
	if c.Below(sieveLevel) {
		x = extent{elements: p.Plain, bytes: p.PlainBytes}
	}
	s.performed(c, x.work(each))
}

// meter passes a call's work to spend, which may panic to abort the script.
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

// all charges for reading every element of every source.
func (m meter) all(each Work) {
	sources := m.sources()
	for i := range sources {
		m.weigh(&sources[i], each)
	}
}

// smallest returns the first source with the fewest elements.
func (m meter) smallest() *Key {
	sources := m.sources()
	best, fewest := 0, m.elements(&sources[0])
	for i := range sources {
		if n := m.elements(&sources[i]); n < fewest {
			best, fewest = i, n
		}
	}
	return &sources[best]
}

// elements returns the number of elements in a list, hash, set or sorted set, and 0 for anything else.
func (m meter) elements(k *Key) int {
	it, ok := m.space.find(m.call, k)
	if !ok || !it.hasElements() || it.kind() == KindStream {
		return 0
	}
	v := it.container()
	return v.Len()
}

// probes charges for looking up k's elements in every source. From realWorkLevel on, the command counts its lookups as
// it runs, because LIMIT or the first few sources may eliminate most of them.
func (m meter) probes(k *Key, kind joinKind, each Work) {
	it, ok := m.space.find(m.call, k)
	if !ok {
		return
	}
	sources := len(m.sources())
	if m.call.Below(realWorkLevel) {
		m.spend(it.extent().work(each) * sources)
		return
	}
	// Charge only for opening the sources, and less if k has few elements. Without that cap, the command could cost
	// more than at earlier levels, even after the discount, and prices must never rise; see script.discountLevel.
	m.spend(min(m.elements(k)/2*each, openingWork) * sources)
	if sources > 2 { // the command can't be interrupted, so don't start it if it could take very long
		x, _ := it.estimate(workSamples)
		passes := sources - 2
		if kind == joinDiff && !m.call.Below(sieveLevel) {
			passes = min(passes, m.siftedPasses())
		}
		if worst := x.work(each) * passes; worst > endlessWork {
			m.spend(worst)
		}
	}
}

// siftedPasses estimates the most work of a difference, in passes over its first source. A small source only counts in
// proportion to its size; see types.Sieve.
func (m meter) siftedPasses() int {
	sources := m.sources()
	members, lookups := max(m.elements(&sources[0]), 1), 0
	for i := 1; i < len(sources); i++ {
		lookups += min(members, types.SmallPart*m.elements(&sources[i]))
	}
	return lookups / members
}

const (
	openingWork = 1_000 // opening one source
	workSamples = 64    // elements sampled to estimate a key's size
	endlessWork = 10e9  // about twice the most that any script may spend
)

// copy charges for COPY. From realWorkLevel on, a COPY without options is free if its destination exists.
func (m meter) copy() {
	if len(m.call.Args) > 3 || !m.findsDestination() {
		m.weigh(&m.call.Keys[0], copyWork)
	}
}

// findsDestination reports whether the call's second key exists. It always returns false below realWorkLevel.
func (m meter) findsDestination() bool {
	return !m.call.Below(realWorkLevel) && m.space.Exists(m.call.DB, &m.call.Keys[1], m.call.Now)
}

// bitSources charges for BITOP's sources, which it reads as fast as BITCOUNT does.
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

// bitResult charges for the string that BITOP built.
func (m meter) bitResult() {
	if m.call.Below(realWorkLevel) {
		m.created()
		return
	}
	m.weigh(&m.call.Keys[0], 0)
}

// sketches charges for PFCOUNT and PFMERGE below realWorkLevel. At later levels, they count their work as they run.
func (m meter) sketches() {
	if m.call.Below(realWorkLevel) {
		registersCost.before(m)
	}
}

// The cost of HyperLogLog operations.
const (
	tallyWork = 4_000  // estimating the cardinality from all registers
	packWork  = 20_000 // storing all registers
	raiseWork = 60     // per byte of a sparse result, whose registers are set one at a time
)

// sketchWork returns the cost of reading a HyperLogLog's registers.
func sketchWork(b []byte) Work {
	if hyperloglog.Dense(b) {
		return 2_000
	}
	return min(300+12*len(b), registersWork/2)
}

// comparedBytes returns how many bytes to charge per element when a call searches its list for a string. The last
// argument is the number of elements compared. For a long search in a script, the result is at most the mean length of
// the elements, because elements of a different length are not compared at all.
func (s *Space) comparedBytes(c *Call, text []byte, compared int) int {
	// Below 1 MiB, sampling isn't worth it.
	if c.Marks&Scripted == 0 || c.Below(realWorkLevel) || len(text)*compared < 1<<20 {
		return len(text)
	}
	it, _ := s.find(c, &c.Keys[0])
	x, _ := it.estimate(workSamples)
	return min(len(text), x.bytes/x.elements)
}

// weigh charges for a key's elements and bytes.
func (m meter) weigh(k *Key, each Work) {
	if it, ok := m.space.find(m.call, k); ok {
		m.spend(it.extent().work(each))
	}
}

// created charges for the value that the command built in its first key.
func (m meter) created() { m.weigh(&m.call.Keys[0], scoreWork) }

// stored charges for the value built by the STORE option.
func (m meter) stored() {
	if len(m.call.Keys) > 1 {
		m.weigh(&m.call.Keys[1], keyWork)
	}
}

// annexLevel is the first feature level at which RENAME in a script only samples the value, and costs at most
// renameWork.
const annexLevel = 6

// renameWork is the cost of copying a container that is just too small to have its own arena (annex).
const renameWork = 2_000_000

// rename charges for copying the value, because keys in different slots may belong to different shard actors on some
// node. It charges nothing if both keys are in the same slot. It uses Slot rather than Layout.Slot, which depends on
// spread-keys, because that setting may differ between replicas before the first split.
func (m meter) rename() {
	keys := m.call.Keys
	switch it, ok := m.space.find(m.call, &keys[0]); {
	case !ok || Slot(keys[0].Bytes) == Slot(keys[1].Bytes):
	case m.call.Below(annexLevel):
		m.weigh(&keys[0], copyWork)
	case m.call.Cmd.Name == "renamenx" && m.findsDestination():
	case it.kind() == KindString && !m.call.Below(realWorkLevel): // longer strings are moved without copying
		m.spend(min(it.length(), resp.BlobBytes) / bytesPerWork)
	default:
		x, _ := it.estimate(workSamples)
		m.spend(min(x.work(copyWork), renameWork))
	}
}

// sort charges for the elements that SORT reads and compares, and for the BY and GET lookups.
func (m meter) sort() {
	if m.call.Below(realWorkLevel) {
		m.sortAtWorst()
		return
	}
	k := &m.call.Keys[0]
	r, errReply := parseSort(m.call.Cmd, m.call.Args)
	length := m.elements(k)
	if errReply != "" || length == 0 {
		return
	}
	lookup := func(pattern []byte) Work { return 2*keyWork + len(pattern)/bytesPerWork }
	skipped, returned := r.window(length)
	for _, pattern := range r.get {
		m.spend(returned * lookup(pattern))
	}
	it, _ := m.space.find(m.call, k)
	if r.unsorted && it.kind() != KindSet { // in a script, a set is sorted anyway
		m.spend(skipped/skipsPerWork + returned*combineWork)
		return
	}
	each := sortWork * bits.Len(uint(length))
	if r.by != nil {
		each += lookup(r.by)
	}
	x := it.extent()
	if r.alpha && r.by == nil { // strings with a common prefix are compared in full, so add a margin
		x.bytes *= 3
	}
	m.spend(x.work(each))
}

// skipsPerWork is how many elements an unsorted SORT skips per unit of work to reach its offset.
const skipsPerWork = 8

// sortAtWorst charges for SORT's comparisons, plus one lookup per element and option.
func (m meter) sortAtWorst() {
	k, options := &m.call.Keys[0], m.call.Args[2:]
	each := sortWork*bits.Len(uint(m.elements(k))) + keyWork*(len(options)/2)
	for _, option := range options {
		each += len(option) / bytesPerWork
	}
	m.weigh(k, each)
}

// lcs charges for the LCS table, unless the command will reject it as too large.
func (m meter) lcs() {
	if cells := m.length(&m.call.Keys[0]) * m.length(&m.call.Keys[1]); cells <= maxStringBytes/4 {
		m.spend(cells * cellWork)
	}
}

// float charges for adding the last argument as a floating-point number.
func (m meter) float() {
	number := m.call.Args[len(m.call.Args)-1]
	m.spend(floatWork + sortWork*len(number))
	if at := bytes.IndexAny(number, "eEpP"); at >= 0 && len(number)-at > len("e-99") {
		m.spend(exponentWork)
	}
}

// digits charges for formatting the number in the reply.
func (m meter) digits() { m.spend(sortWork * m.call.Reply.Len()) }

// addEntry charges for adding a stream entry. The command's options may also trim entries, which requires searching a
// node.
func (m meter) addEntry() {
	if args := m.call.Args; Is(args[2], "maxlen") || Is(args[2], "minid") || Is(args[2], "nomkstream") {
		m.spend(nodeWork)
	}
	m.spend(scoreWork)
}

// countedNodes is the maximum number of nodes that XINFO STREAM is charged for.
const countedNodes = 10_000

// nodes charges for visiting a stream's nodes. The count is the same on all replicas: snapshots preserve the nodes,
// because they determine how XTRIM with ~ behaves.
func (m meter) nodes() {
	if it, ok := m.space.find(m.call, &m.call.Keys[0]); ok && it.kind() == KindStream {
		v := it.container()
		entries, _ := stream.Open(&v, nil)
		m.spend(min(entries.Nodes, countedNodes) * combineWork)
	}
}

// length returns the length of a string, and 0 for anything else.
func (m meter) length(k *Key) int {
	if it, ok := m.space.find(m.call, k); ok && it.kind() == KindString {
		return it.length()
	}
	return 0
}

// extent is a value's logical size, as clients see it.
type extent struct{ elements, bytes int }

// work returns the cost of reading all bytes and processing every element, where each is the cost per element. A
// command with a higher cost per element also hashes or compares the bytes, so it pays more for those too.
func (x extent) work(each Work) Work {
	return x.elements*each + x.bytes/bytesPerWork*(1+each/combineWork)
}

// extent measures a value exactly, reading all elements of a container if necessary.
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
