package cache

import (
	"bytes"
	"slices"

	"duva/cache/cuckoo"
	"duva/cache/json"
	"duva/persist/rdb"
)

// Some writes to time series and cuckoo filters depend on the clock or on settings. A Redis replica has its own, so
// this file makes both explicit.

// writeOfType writes a call to one of dataTypes. It returns false if the keys' values must be sent instead.
func (s *Space) writeOfType(c *Call, e *collector) bool {
	e.Sink.UseModules()
	switch group := c.Cmd.Group; {
	case c.Cmd.differs != nil && c.Cmd.differs(c.Args), group == "json" && JSONDiffersInRedis(c.Cmd.Name, c.Args):
		return false
	case group == "timeseries" && e.created: // the payloads hold the options, and any rules of ts-compaction-policy
		return false
	case group == "cuckoo" && e.created && c.Cmd.Name != "cf.loadchunk":
		it := s.locate(c.DB, &c.Keys[0])
		capacity, bucketSize, iterations, expansion := cuckoo.ReserveArgs(it.from(1))
		e.Begin("CF.RESERVE", 8).Bytes(c.Args[1]).Int(capacity).Word("BUCKETSIZE").Int(bucketSize).
			Word("MAXITERATIONS").Int(iterations).Word("EXPANSION").Int(expansion)
		if c.Cmd.Name == "cf.reserve" {
			return true
		}
	}
	switch c.Cmd.Name {
	case "ts.add":
		e.Begin("TS.ADD", len(c.Args)-1).Bytes(c.Args[1], e.repliedInteger(c)).Bytes(c.Args[3:]...)
	case "ts.incrby", "ts.decrby":
		e.Begin(c.Cmd.Name, 4).Bytes(c.Args[1], c.Args[2]).Word("TIMESTAMP").Bytes(e.repliedInteger(c))
	case "ts.madd":
		e.writeSamples(c)
	default:
		e.Command(c.Args)
	}
	return true
}

// createsValue reports whether a call that is about to run would create its first key, if that matters to writeOfType.
func (s *Space) createsValue(c *Call) bool {
	if c.Cmd.dataType == nil || c.Cmd.Flags&DenyOOM == 0 || !c.Cmd.HasOneKey() {
		return false
	}
	return (c.Cmd.Group == "timeseries" || c.Cmd.Group == "cuckoo") && !s.locate(c.DB, &c.Keys[0]).ok()
}

// repliedInteger returns the digits of a call's integer reply.
func (e *collector) repliedInteger(c *Call) []byte {
	return bytes.Trim(c.Reply.AppendRange(e.reply[:0], c.From, c.To), ":\r\n")
}

// writeSamples writes a TS.MADD with only the samples that did not fail, as Redis does. Its reply has one line for each
// sample.
func (e *collector) writeSamples(c *Call) {
	_, lines, _ := bytes.Cut(c.Reply.AppendRange(e.reply[:0], c.From, c.To), []byte("\n"))
	added := 0
	for line := range bytes.Lines(lines) {
		added += countTrue(line[0] == ':')
	}
	e.Begin("TS.MADD", 3*added)
	for sample := range slices.Chunk(c.Args[1:], 3) {
		failed := lines[0] != ':'
		switch _, lines, _ = bytes.Cut(lines, []byte("\n")); {
		case failed:
		case string(sample[1]) == "*":
			e.Bytes(sample[0]).Int(c.Now).Bytes(sample[2])
		default:
			e.Bytes(sample...)
		}
	}
}

// copiesModule reports whether a call is a COPY of a value that a replica refuses to copy. k is its destination.
func (s *Space) copiesModule(c *Call, e *collector, k *change) bool {
	if !c.Cmd.Has(KeepsSource) {
		return false
	}
	it := s.locate(k.db, &k.Key)
	if !it.ok() {
		return false
	} else if it.needsGraph() {
		return e.sendsGraph(it)
	}
	return it.kind() == kindModule && !it.holds(json.Type)
}

// sendsGraph reports whether a vector set must be sent in Redis's form. If that would block the shard for seconds, it
// makes the Redis replicas start a full sync instead, which computes the graph in time slices.
func (e *collector) sendsGraph(it item) bool {
	if it.convertsSlowly() {
		e.Sink.ResyncRedis()
		return false
	}
	return e.Sink.ServesRedis()
}

// passOnGraph writes the RESTORE of a vector set with the client's own payload, and returns true, if that has a graph.
func (e *collector) passOnGraph(key []byte, it item, payload []byte) bool {
	if _, _, forRedis := rdb.PayloadModule(payload); !forRedis || !it.mirrored() || !it.needsGraph() {
		return false
	}
	e.writePayload(key, it, rdb.WithOldestVersion(payload))
	return true
}
