package timeseries

import (
	"bytes"
	"fmt"
	"strconv"
	"strings"

	"duva/cache/module"
)

// linked returns the series that a link of v names, if it exists. key is the number of v's key.
func linked(c *module.MapCall, key int, v module.MapValue, name []byte) (module.MapValue, bool) {
	if bytes.Equal(name, v.Key()) {
		return nil, false
	}
	other, ok := c.Linked(key, name, Type)
	return other, ok && other.Exists()
}

// destinationOf returns the destination of one of v's rules, or false if the rule is no longer valid.
func destinationOf(c *module.MapCall, key int, v module.MapValue, name []byte) (module.MapValue, bool) {
	destination, ok := linked(c, key, v, name)
	if !ok {
		return nil, false
	}
	source, ok := Open(destination.Map()).Source()
	return destination, ok && bytes.Equal(source, v.Key())
}

// sourceOf returns the series that has a valid rule for v. It is valid until the next link is followed.
func sourceOf(c *module.MapCall, key int, v module.MapValue) (name []byte, source Series, ok bool) {
	if name, ok = Open(v.Map()).Source(); !ok {
		return nil, source, false
	}
	other, ok := linked(c, key, v, name)
	if !ok {
		return nil, source, false
	}
	source = Open(other.Map())
	return name, source, source.rules().to(v.Key()) != nil
}

// validRules returns a copy of v's valid rules, and their number.
func validRules(c *module.MapCall, key int, v module.MapValue) (rules, int) {
	return rules(bytes.Clone(Open(v.Map()).rules())).filter(func(r rule) bool {
		_, ok := destinationOf(c, key, v, r.destination())
		return ok
	})
}

// refusesDeletion returns an error text if a deletion that starts at from would make a rule recompute a bucket whose
// samples may have expired.
func refusesDeletion(c *module.MapCall, v module.MapValue, from int64) (fault string) {
	h := head(v.Head())
	floor := h.floor()
	if floor == 0 || !h.hasRules() {
		return ""
	}
	valid, _ := validRules(c, 0, v)
	for r := range valid.all() {
		if r.grid().bucket(from) < floor {
			return "ERR TSDB: When a series has compactions, deleting samples or compaction buckets beyond the series " +
				"retention period is not possible"
		}
	}
	return ""
}

func parseRule(args [][]byte) (g Aggregator, on grid, fault string) {
	list, duration, fault := parseAggregation(args)
	if fault != "" {
		return g, on, fault
	} else if len(list) > 1 {
		return g, on, "ERR TSDB: CREATERULE requires exactly one aggregation type"
	}
	ok := true
	if on.duration = duration; len(args) > 2 {
		on.alignment, ok = parseNatural(args[2])
	}
	return list[0], on, faultIf(!ok, "ERR TSDB: Couldn't parse alignTimestamp")
}

// CreateRule implements TS.CREATERULE.
func CreateRule(c *module.MapCall) {
	if len(c.Args) > 7 || !module.Is(c.Args[3], "AGGREGATION") {
		c.WrongArity("ts.createrule")
		return
	}
	g, on, fault := parseRule(c.Args[4:])
	if failed(c, fault) ||
		failed(c, faultIf(bytes.Equal(c.Args[1], c.Args[2]), "ERR TSDB: the source key and destination key should be different")) {
		return
	}
	source, ok := existing(c, 0)
	if !ok {
		return
	}
	kept, n := validRules(c, 0, source)
	if _, _, has := sourceOf(c, 0, source); failed(c, faultIf(has, "ERR TSDB: the source key already has a source rule")) {
		return
	}
	destination, ok := existing(c, 1)
	if !ok {
		return
	}
	_, own := validRules(c, 1, destination)
	switch _, _, has := sourceOf(c, 1, destination); {
	case own > 0:
		c.Reply.Error("ERR TSDB: the destination key already has a dst rule")
	case has:
		c.Reply.Error("ERR TSDB: the destination key already has a src rule")
	case n >= maxRules:
		c.Reply.Error("ERR TSDB: the source key already has 1024 rules, which is the limit")
	default:
		setLinks(destination, c.Args[1], nil)
		destination.Event(module.ModuleEvent, "ts.createrule:dest")
		source, _ = c.Find(0, Type)
		setLinks(source, nil, kept.with(c.Args[2], g, on))
		source.Event(module.ModuleEvent, "ts.createrule:src")
		c.Reply.OK()
	}
}

// setLinks replaces a series' rules and its source, which is nil if there is none.
func setLinks(v module.MapValue, source []byte, rs rules) {
	s := Open(v.Write())
	if s.setRules(rs); source == nil {
		s.m.Delete(sourceKey, nil)
	} else {
		s.SetSource(source)
	}
	v.Close()
}

// DeleteRule implements TS.DELETERULE.
func DeleteRule(c *module.MapCall) {
	source, ok := existing(c, 0)
	if !ok {
		return
	}
	valid, _ := validRules(c, 0, source)
	if failed(c, faultIf(valid.to(c.Args[2]) == nil, "ERR TSDB: compaction rule does not exist")) {
		return
	}
	kept, _ := valid.filter(func(r rule) bool { return !bytes.Equal(r.destination(), c.Args[2]) })
	setLinks(source, nil, kept)
	source.Event(module.ModuleEvent, "ts.deleterule:src")
	destination, _ := c.Find(1, Type)
	setLinks(destination, nil, nil)
	destination.Event(module.ModuleEvent, "ts.deleterule:dest")
	c.Reply.OK()
}

// createWithRules creates the series of the command's only key, and the destinations that ts-compaction-policy asks for.
func (w *writer) createWithRules(v module.MapValue, o Options, labels Labels, policy []module.Compaction) module.MapValue {
	key := w.Args[1]
	create(v, o, labels)
	var rs rules
	for _, c := range policy {
		g, _ := ParseAggregator([]byte(c.Aggregator))
		title, duration := strings.ToUpper(c.Aggregator), strconv.FormatInt(c.Bucket, 10)
		name := fmt.Appendf(nil, "%s_%s_%s", key, title, duration)
		if c.Alignment != 0 {
			name = fmt.Appendf(name, "_%d", c.Alignment)
		}
		destination, ok := w.Linked(0, name, Type)
		if !ok || destination.Exists() {
			continue
		}
		s := Open(destination.Write())
		s.create(Options{Retention: c.Retention, ChunkBytes: w.Settings.Series.ChunkBytes},
			labels.With([]byte("aggregation"), []byte(title)).With([]byte("time_bucket"), []byte(duration)))
		s.SetSource(key)
		destination.Close()
		rs = rs.with(name, g, grid{c.Bucket, c.Alignment})
	}
	v, _ = w.Find(0, Type)
	setLinks(v, nil, rs)
	return v
}
