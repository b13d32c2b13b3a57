package timeseries

import (
	"bytes"
	"cmp"
	"slices"

	"duva/cache/module"
	"duva/cache/timeseries/block"
)

// Error replies whose text programs compare.
const (
	errNoKey     = "ERR TSDB: the key does not exist"
	errExists    = "ERR TSDB: key already exists"
	errNotSeries = "ERR TSDB: the key is not a TSDB key"
	errTooOld    = "ERR TSDB: Timestamp is older than retention"
	errDuplicate = "ERR TSDB: Error at upsert, update is not supported when DUPLICATE_POLICY is set to BLOCK mode, " +
		"or either current or new value is NaN and DUPLICATE_POLICY is MAX/MIN/SUM"
)

// existing returns the value of a key that holds a series. Otherwise it appends an error to the reply.
func existing(c *module.MapCall, key int) (module.MapValue, bool) {
	v, ok := c.Open(key, Type)
	return v, ok && !failed(c, faultIf(!v.Exists(), errNoKey))
}

// failed appends an error to the reply, unless fault is empty, and reports whether it did.
func failed(c *module.MapCall, fault string) bool {
	if fault != "" {
		c.Reply.Error(fault)
	}
	return fault != ""
}

func faultIf(condition bool, fault string) string {
	if condition {
		return fault
	}
	return ""
}

// Create implements TS.CREATE.
func Create(c *module.MapCall) {
	d := definition{Options: defaultOptions(c.Settings)}
	if fault := d.parse(c.Args[2:]); failed(c, cmp.Or(d.fault, fault)) {
		return
	}
	v, ok := c.Find(0, Type)
	if failed(c, faultIf(!ok || v.Exists(), errExists)) {
		return
	}
	create(v, d.Options, d.encodeLabels(*c.Scratch()))
	v.Event(module.ModuleEvent, "ts.create")
	c.Reply.OK()
}

func create(v module.MapValue, o Options, labels Labels) {
	Open(v.Write()).create(o, labels)
	v.Close()
}

// Alter implements TS.ALTER.
func Alter(c *module.MapCall) {
	v, ok := existing(c, 0)
	if !ok {
		return
	}
	old := head(v.Head()).options()
	d := definition{Options: old}
	if fault := d.parse(c.Args[2:]); failed(c, cmp.Or(d.fault, fault)) {
		return
	}
	d.Uncompressed = old.Uncompressed
	w := writer{MapCall: c}
	s := Open(v.Write())
	if d.Retention != old.Retention {
		w.workspace().dropHidden(s)
	}
	head(s.m.EditLast()).setOptions(d.Options)
	if d.Retention != old.Retention {
		w.workspace().dropHidden(s) // a shorter retention frees memory at once
	}
	if d.hasLabels {
		s.setEntry(labelsKey, d.encodeLabels(*c.Scratch()))
	}
	v.Close()
	v.Event(module.ModuleEvent, "ts.alter")
	c.Reply.OK()
	w.finish()
}

// parseSample parses a timestamp and a value.
func parseSample(c *module.MapCall, args [][]byte) (s Sample, fault string) {
	var ok bool
	if s.Value, ok = parseValue(args[1]); !ok {
		return s, "ERR TSDB: invalid value"
	}
	s.Time, fault = parseTimestamp(args[0], c.Now)
	return s, fault
}

// Add implements TS.ADD.
func Add(c *module.MapCall) {
	s, fault := parseSample(c, c.Args[2:])
	var d definition
	if failed(c, fault) || failed(c, d.parse(c.Args[4:])) {
		return
	}
	v, ok := c.Find(0, Type)
	if failed(c, faultIf(!ok, errNotSeries)) {
		return
	}
	w := writer{MapCall: c}
	if v, ok = w.createIfMissing(v, c.Args[4:]); ok {
		w.addParsed(0, v, s, c.Args[2], d.onDuplicate)
	}
	w.finish()
}

// MAdd implements TS.MADD.
func MAdd(c *module.MapCall) {
	args := c.Args[1:]
	if len(args)%3 != 0 {
		c.WrongArity("ts.madd")
		return
	}
	c.Reply.Array(len(args) / 3)
	w := writer{MapCall: c}
	var v module.MapValue
	var isSeries bool
	for key := range len(args) / 3 {
		if key%module.KeysPerStage == 0 || !bytes.Equal(args[3*key], args[3*key-3]) {
			w.flush()
			v, isSeries = c.Find(key, Type)
			w.defers = isSeries && v.Exists() && !head(v.Head()).hasRules() // rules read the source's samples
		}
		s, fault := parseSample(c, args[3*key+1:])
		if !failed(c, fault) && !failed(c, faultIf(!isSeries || !v.Exists(), errNotSeries)) {
			w.addParsed(key, v, s, args[3*key+1], PolicyUnset)
		}
	}
	w.flush()
	w.finish()
}

// IncrBy implements TS.INCRBY.
func IncrBy(c *module.MapCall) { increment(c, 1, "ts.incrby") }

// DecrBy implements TS.DECRBY.
func DecrBy(c *module.MapCall) { increment(c, -1, "ts.decrby") }

func increment(c *module.MapCall, sign float64, event string) {
	amount, ok := parseValue(c.Args[2])
	var d definition
	if failed(c, faultIf(!ok || !isNumber(amount), "ERR TSDB: invalid increase/decrease value")) || failed(c, d.parse(c.Args[3:])) {
		return
	}
	t := c.Now
	if d.timestamp != nil {
		t, _ = parseTimestamp(d.timestamp, c.Now)
	}
	v, ok := c.Open(0, Type)
	if !ok {
		return
	}
	w := writer{MapCall: c}
	if v, ok = w.createIfMissing(v, c.Args[3:]); !ok {
		return
	}
	switch last, _ := head(v.Head()).last(); {
	case t < last.Time:
		c.Reply.Error("ERR TSDB: timestamp must be equal to or higher than the maximum existing timestamp")
	case !isNumber(last.Value):
		c.Reply.Error("ERR TSDB: cannot increment/decrement NaN value")
	default:
		if w.add(0, v, Sample{t, last.Value + float64(sign*amount)}, PolicyLast) {
			v.Event(module.GenericEvent, event)
			c.Reply.Int(t)
		}
	}
	w.finish()
}

// createIfMissing returns the series of the command's only key, after creating it with some options if necessary.
func (w *writer) createIfMissing(v module.MapValue, options [][]byte) (module.MapValue, bool) {
	if v.Exists() {
		return v, true
	}
	d := definition{Options: defaultOptions(w.Settings)}
	if d.parse(options); failed(w.MapCall, d.fault) {
		return nil, false
	}
	labels, policy := d.encodeLabels(*w.Scratch()), w.Settings.Series.Compactions
	if len(policy) == 0 {
		create(v, d.Options, labels)
		return v, true
	}
	return w.createWithRules(v, d.Options, labels, policy), true
}

// addParsed adds a sample from parseSample, publishes an event, and replies. timestamp is the argument for its time.
func (w *writer) addParsed(key int, v module.MapValue, s Sample, timestamp []byte, policy Policy) {
	if !w.add(key, v, s, policy) {
		return
	}
	if v.Event(module.ModuleEvent, "ts.add"); string(timestamp) == "*" {
		w.Reply.Int(s.Time)
	} else {
		w.Reply.IntText(timestamp)
	}
}

// add adds a sample and applies the rules. If it ignores or refuses the sample, it replies and returns false. policy may
// be PolicyUnset, and then that of the series applies.
func (w *writer) add(key int, v module.MapValue, s Sample, policy Policy) (added bool) {
	h := head(v.Head())
	if policy == PolicyUnset {
		policy = Policy(h[policyAt])
	}
	if policy == PolicyUnset {
		policy = defaultOptions(w.Settings).Duplicates
	}
	last, hasLast := h.last()
	appends, hasRules := !hasLast || s.Time > last.Time, h.hasRules()
	if policy == PolicyLast && hasLast && s.Time >= last.Time && h.ignores(s, last) {
		w.Reply.Int(last.Time)
		return false
	}
	done := change{Sample: s}
	if failed(w.MapCall, w.put(v, h, &done, policy)) {
		return false
	}
	if hasRules && appends {
		w.forward(key, v, s, !isNumber(last.Value))
	} else if hasRules {
		w.repair(key, v, s.Time, s.Time, &done)
	}
	return true
}

// change describes a sample that has been stored.
type change struct {
	Sample
	old neighbor // the sample that it has replaced
}

// resolve applies a duplicate policy, and reports whether it allows the change.
func (c *change) resolve(old Sample, policy Policy) (ok bool) {
	c.old = neighbor{old, true}
	c.Value, ok = policy.resolve(old.Value, c.Value)
	return ok
}

// put stores the sample of c in the series whose head is h, and completes c. If it fails, it changes nothing.
func (w *writer) put(v module.MapValue, h head, c *change, policy Policy) (fault string) {
	if c.Time < h.floor() {
		return errTooOld
	}
	if i := h.search(c.Time); h.covers(c.Time) {
		found := i < h.tailSamples() && h.time(i) == c.Time
		if found && !c.resolve(h.sample(i), policy) {
			return errDuplicate
		}
		if found || h.hasRoom() {
			head(v.EditHead()).put(i, found, c.Sample)
			return ""
		}
	}
	e := w.workspace()
	if w.pending == nil || !e.holds(Open(v.Map()), c.Time) {
		w.flush()
		e.seek(Open(v.Map()), c.Time)
	}
	i, found := slices.BinarySearch(e.times, c.Time)
	switch {
	case !found:
		e.insert(i, c.Sample)
	case c.resolve(e.at(i), policy):
		e.values[i] = c.Value
	default:
		return errDuplicate
	}
	if w.pending = v; !w.defers || e.loadedBytes == 0 || e.len() > block.MaxSamples {
		w.store(i)
	}
	return ""
}

// flush stores the block that put has left in the workspace, if there is one.
func (w *writer) flush() {
	if w.pending != nil {
		w.store(0) // the position only matters if the block has overflowed
	}
}

// store calls editor.store for the pending series.
func (w *writer) store(i int) {
	w.memory.store(Open(w.pending.Write()), i)
	w.pending.Close()
	w.pending = nil
}

// Del implements TS.DEL.
func Del(c *module.MapCall) {
	var q Query
	if failed(c, q.ParseBounds(c.Args[2], c.Args[3])) {
		return
	}
	v, ok := existing(c, 0)
	if !ok || failed(c, refusesDeletion(c, v, q.From)) {
		return
	}
	h := head(v.Head())
	last, _ := h.last()
	hasRules, to := h.hasRules(), min(q.To, last.Time)
	w := writer{MapCall: c}
	n := w.erase(v, q.From, to)
	if n > 0 && hasRules {
		w.repair(0, v, q.From, to, nil)
	}
	if n > 0 {
		v.Event(module.ModuleEvent, "ts.del")
	}
	c.Reply.Int(n)
	w.finish()
}

// erase deletes the visible samples in a range of timestamps, and returns their number.
func (w *writer) erase(v module.MapValue, from, to int64) int64 {
	if from = max(from, head(v.Head()).floor()); from > to {
		return 0
	}
	e := w.workspace()
	if !e.hasSample(Open(v.Map()), from, to) {
		return 0
	}
	n := e.erase(Open(v.Write()), from, to)
	v.Close()
	return n
}
