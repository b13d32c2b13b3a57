package assess

import (
	"errors"
	"math"
	"slices"
	"strconv"
	"strings"

	"duva/cluster/cli/assess/estimate"
	"duva/persist/rdb"
	"duva/resp"
)

// partElements limits the number of elements per command. Only HKEYS may return more; see parts.hash.
const partElements = 1000

// hugeType describes how to read parts of a value.
type hugeType struct {
	length string // the command that returns the length
	field  string // the length's name, if that command returns several fields
	read   func(*parts) (*estimate.Value, error)

	// optional means that a user with +@read may be refused the commands, as Redis does for vector sets. The value then
	// stays unread.
	optional bool
}

var hugeTypes = map[string]hugeType{
	"string":    {length: "STRLEN", read: (*parts).text},
	"list":      {length: "LLEN", read: (*parts).list},
	"set":       {length: "SCARD", read: (*parts).set},
	"hash":      {length: "HLEN", read: (*parts).hash},
	"zset":      {length: "ZCARD", read: (*parts).sortedSet},
	"stream":    {length: "XLEN", read: (*parts).stream},
	"array":     {length: "ARCOUNT", read: (*parts).array},
	"TSDB-TYPE": {length: "TS.INFO", field: "totalSamples", read: (*parts).series, optional: true},
	"vectorset": {length: "VINFO", field: "size", read: (*parts).vectorSet, optional: true},
}

// tableTypes are the Bloom filter, cuckoo filter, count-min sketch and Top-K. Each is a table of bits or counters that
// has the same size in Duva, whatever it holds.
var tableTypes = []string{"MBbloom--", "MBbloomCF", "CMSk-TYPE", "TopK-TYPE"}

// parts reads some elements of a huge value.
type parts struct {
	conn   *conn
	key    *estimate.Key
	length int64      // length of the whole value
	info   resp.Value // the reply to the length command

	steps, count int64 // the number of commands, and the elements per command
	bytesLeft    int64 // ends the reading early if the elements are much longer than average

	builder estimate.Builder
	members map[string]bool
}

// readHuge samples a value that is larger than estimate.WholeBytes. It returns nil if the key no longer exists.
func (c *conn) readHuge(k *estimate.Key) (*estimate.Value, error) {
	if slices.Contains(tableTypes, k.Type) {
		return estimate.LongString(k.Memory), nil
	}
	kind, known := hugeTypes[k.Type]
	if !known {
		return estimate.Unread(k), nil
	}
	v, err := c.readParts(k, kind)
	if _, refused := errors.AsType[refusal](err); err == errTooLong || refused && kind.optional {
		return estimate.Unread(k), nil
	}
	return v, err
}

func (c *conn) readParts(k *estimate.Key, kind hugeType) (*estimate.Value, error) {
	info, err := c.do(kind.length, k.Name)
	if strings.HasPrefix(info.Err(), "NOPERM") { // Redis requires write access to the key for VINFO
		return estimate.Unread(k), nil
	}
	length := info
	if kind.field != "" {
		length = field(info, kind.field)
	}
	if err != nil || length.Int <= 0 {
		return nil, err
	}
	mean := max(k.Memory/length.Int, 1)
	// Size and Memory come from MEMORY USAGE calls that sampled different numbers of elements. If they are far apart,
	// the elements vary widely in size.
	uneven := k.Memory > 2*k.Size || k.Size > 2*k.Memory
	canQueryLengths := k.Type == "string" || k.Type == "hash"
	if !canQueryLengths && (mean > estimate.LongestString || uneven && mean > pipelineBytes/16) {
		return estimate.Unread(k), nil // any command might return a huge element
	}
	p := &parts{conn: c, key: k, length: length.Int, info: info, bytesLeft: 2 * k.ReadBytes(),
		members: map[string]bool{}}
	p.count = min(max(pipelineBytes/2/mean, 1), partElements)
	p.steps = max(k.ReadBytes()/(max(mean, 16)*p.count), 1)
	return kind.read(p)
}

// field returns a field of a reply that alternates names and values, or the zero value.
func field(reply resp.Value, name string) resp.Value {
	for pair := range slices.Chunk(reply.List, 2) {
		if string(pair[0].Text) == name {
			return pair[len(pair)-1]
		}
	}
	return resp.Value{}
}

func (p *parts) text() (*estimate.Value, error) { return estimate.LongString(p.length), nil }

// stepCommand returns the command for a step.
type stepCommand func(step int64) []string

// collect sends one command per step, and passes each reply to take.
func (p *parts) collect(kind rdb.Type, command stepCommand, take func([]resp.Value) error) (*estimate.Value, error) {
	p.builder.Begin(kind)
	for step := int64(0); step < p.steps && p.bytesLeft > 0; step++ {
		reply, err := p.conn.do(command(step)...)
		if err != nil {
			return nil, err
		}
		if err := take(reply.List); err != nil {
			return nil, err
		}
	}
	return p.builder.Part(p.key, p.length), nil
}

func (p *parts) add(e rdb.Element) {
	p.builder.Add(&e)
	p.bytesLeft -= int64(len(e.Text) + len(e.Value))
}

// isNew records a member or field, and reports whether it was seen for the first time.
func (p *parts) isNew(member []byte) bool {
	known := p.members[string(member)]
	p.members[string(member)] = true
	return !known
}

// ranges returns the commands for evenly spaced ranges of ranks.
func (p *parts) ranges(name string, options ...string) stepCommand {
	return func(step int64) []string {
		first := step * p.length / p.steps
		return append([]string{name, p.key.Name, decimal(first), decimal(first + p.count - 1)}, options...)
	}
}

// random returns the commands that fetch random members. The count is negative, because with a positive one Redis might
// copy the whole container.
func (p *parts) random(name string) stepCommand {
	return func(int64) []string { return []string{name, p.key.Name, decimal(-p.count)} }
}

func (p *parts) list() (*estimate.Value, error) {
	return p.collect(rdb.TypeList, p.ranges("LRANGE"), func(elements []resp.Value) error {
		for _, e := range elements {
			p.add(rdb.Element{Text: e.Text})
		}
		return nil
	})
}

func (p *parts) set() (*estimate.Value, error) {
	return p.collect(rdb.TypeSet, p.random("SRANDMEMBER"), func(members []resp.Value) error {
		for _, m := range members {
			if p.isNew(m.Text) {
				p.add(rdb.Element{Text: m.Text})
			}
		}
		return nil
	})
}

// sortedSet reads in descending order, like an RDB file, because the order determines how full Duva's blocks get.
func (p *parts) sortedSet() (*estimate.Value, error) {
	return p.collect(rdb.TypeSortedSet, p.ranges("ZREVRANGE", "WITHSCORES"), func(pairs []resp.Value) error {
		for pair := range slices.Chunk(pairs, 2) {
			if score := pair[len(pair)-1].Double(); !math.IsNaN(score) && p.isNew(pair[0].Text) {
				p.add(rdb.Element{Text: pair[0].Text, Score: score})
			}
		}
		return nil
	})
}

// hash fetches only field names and value lengths. Duva does not compress a huge hash, so filler of the same length
// takes the same memory.
func (p *parts) hash() (*estimate.Value, error) {
	p.count, p.steps, p.bytesLeft = partElements/2, 16, math.MaxInt64
	command := p.random("HRANDFIELD")
	if p.length <= 4*partElements {
		p.steps = 1
		command = func(int64) []string { return []string{"HKEYS", p.key.Name} }
	}
	filler := make([]byte, estimate.LongestString)
	return p.collect(rdb.TypeHash, command, func(fields []resp.Value) error {
		fields = slices.DeleteFunc(fields, func(field resp.Value) bool { return !p.isNew(field.Text) })
		for _, field := range fields {
			p.conn.queue("HSTRLEN", p.key.Name, string(field.Text))
		}
		lengths, err := p.conn.flush()
		for i, length := range lengths {
			if length.Int > estimate.LongestString {
				p.builder.AddLong(length.Int)
			} else {
				p.add(rdb.Element{Text: fields[i].Text, Value: filler[:max(length.Int, 0)]})
			}
		}
		return err
	})
}

// stream reads the newest entries, because a stream cannot be read by rank.
func (p *parts) stream() (*estimate.Value, error) {
	var entries []resp.Value
	for step, end := int64(0), "+"; step < p.steps && p.bytesLeft > 0; step++ {
		reply, err := p.conn.do("XREVRANGE", p.key.Name, end, "-", "COUNT", decimal(min(p.count, pipelineKeys)))
		if err != nil {
			return nil, err
		}
		for _, entry := range reply.List {
			if len(entry.List) == 2 {
				entries = append(entries, entry)
				end = "(" + string(entry.List[0].Text)
				for _, text := range entry.List[1].List {
					p.bytesLeft -= int64(len(text.Text))
				}
			}
		}
	}
	slices.Reverse(entries)
	return estimate.FromEntries(p.key, entries, p.length), nil
}

func decimal(n int64) string { return strconv.FormatInt(n, 10) }
