package timeseries

import (
	"bytes"
	"cmp"

	"duva/cache/module"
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
		w.add(0, v, s, d.onDuplicate, module.ModuleEvent, "ts.add")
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
			v, isSeries = c.Find(key, Type)
		}
		s, fault := parseSample(c, args[3*key+1:])
		if !failed(c, fault) && !failed(c, faultIf(!isSeries || !v.Exists(), errNotSeries)) {
			w.add(key, v, s, PolicyUnset, module.ModuleEvent, "ts.add")
		}
	}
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
		w.add(0, v, Sample{t, last.Value + float64(sign*amount)}, PolicyLast, module.GenericEvent, event)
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

// add adds a sample as a client's command does: it applies the rules, publishes an event, and replies. policy may be
// PolicyUnset, and then that of the series applies.
func (w *writer) add(key int, v module.MapValue, s Sample, policy Policy, class module.EventClass, event string) {
	h := head(v.Head())
	if policy = cmp.Or(policy, Policy(h[policyAt])); policy == PolicyUnset {
		policy = defaultOptions(w.Settings).Duplicates
	}
	last, hasLast := h.last()
	appends, hasRules := !hasLast || s.Time > last.Time, h.hasRules()
	if policy == PolicyLast && hasLast && s.Time >= last.Time && h.ignores(s, last) {
		w.Reply.Int(last.Time)
		return
	}
	done, fault := w.put(v, h, s, policy)
	if failed(w.MapCall, fault) {
		return
	}
	if hasRules && appends {
		w.forward(key, v, s, !isNumber(last.Value))
	} else if hasRules {
		w.repair(key, v, s.Time, s.Time, &done)
	}
	v.Event(class, event)
	w.Reply.Int(s.Time)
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

// put stores a sample in the series whose head is h. If it fails, it changes nothing.
func (w *writer) put(v module.MapValue, h head, s Sample, policy Policy) (done change, fault string) {
	if done.Sample = s; s.Time < h.floor() {
		return done, errTooOld
	}
	if i := h.search(s.Time); h.covers(s.Time) {
		found := i < h.tailSamples() && h.time(i) == s.Time
		if found && !done.resolve(h.sample(i), policy) {
			return done, errDuplicate
		}
		if found || h.hasRoom() {
			head(v.EditHead()).put(i, found, done.Sample)
			return done, ""
		}
	}
	e := w.workspace()
	i, found := e.seek(Open(v.Map()), s.Time)
	if found && !done.resolve(e.at(i), policy) {
		return done, errDuplicate
	}
	e.put(Open(v.Write()), i, found, done.Sample)
	v.Close()
	return done, ""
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
