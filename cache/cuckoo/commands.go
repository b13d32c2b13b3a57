package cuckoo

import (
	"fmt"

	"duva/cache/internal/sketch"
	"duva/cache/module"
)

const (
	errExists          sketch.Error = "ERR item exists"
	errNotFound        sketch.Error = "ERR not found"
	errNothingToDelete sketch.Error = "ERR Not found"
	errNoFilter        sketch.Error = "ERR Cuckoo filter was not found"
)

// open opens the filter at the call's key, which need not exist. If the key has another type, it replies with an error.
func (f *filter) open(c *module.Call) bool {
	v, ok := c.Open(0, Type)
	if ok {
		f.init(c, v)
	}
	return ok
}

// openExisting is like open, but replies with the given error if the filter does not exist.
func (f *filter) openExisting(c *module.Call, missing sketch.Error) bool {
	return f.open(c) && (f.exists() || !sketch.Failed(c, missing))
}

// Reserve runs CF.RESERVE.
func Reserve(c *module.Call) {
	var f filter
	if h, length, err := parseReserve(c); !sketch.Failed(c, err) && f.open(c) {
		f.reserve(c, h, length)
	}
}

// reserve creates the filter, and replies.
func (f *filter) reserve(c *module.Call, h header, length int) {
	if f.exists() {
		sketch.Failed(c, errExists)
		return
	}
	f.create(h, length)
	c.Reply.OK()
}

// ReserveGrowth returns the bytes that CF.RESERVE will add.
func ReserveGrowth(c *module.Call) int {
	_, length, _ := parseReserve(c)
	return sketch.CreateGrowth(c, Type, length)
}

// Exists runs CF.EXISTS.
func Exists(c *module.Call) {
	var f filter
	if f.open(c) {
		c.Reply.Bool(f.contains(probeOf(c.Args[2])))
	}
}

// MExists runs CF.MEXISTS.
func MExists(c *module.Call) {
	var f filter
	items := c.Args[2:]
	if !f.open(c) || !f.BeginRead(f.work(items)) {
		return
	}
	c.Reply.Array(len(items))
	for p := range f.probes(items) {
		c.Reply.Bool(f.contains(p))
	}
}

// Count runs CF.COUNT.
func Count(c *module.Call) {
	var f filter
	if f.open(c) {
		c.Reply.Int(int64(f.count(probeOf(c.Args[2]))))
	}
}

// Delete runs CF.DEL.
func Delete(c *module.Call) {
	var f filter
	if !f.openExisting(c, errNothingToDelete) {
		return
	}
	p := probeOf(c.Args[2])
	at := f.find(p, p.fingerprint)
	if at == 0 {
		c.Reply.Bool(false)
		return
	}
	f.items, f.deletions = f.items-min(f.items, 1), f.deletions+1
	compacts := f.layers > 1 && float64(f.deletions) > float64(f.items)*0.1
	if compacts && !f.beginCompaction(c) {
		return
	}
	if f.setSlot(at, 0); compacts {
		f.compact(false)
	}
	f.storeHeader()
	f.Commit()
	c.Reply.Bool(true)
}

// Compact runs CF.COMPACT.
func Compact(c *module.Call) {
	var f filter
	if !f.openExisting(c, errNoFilter) || f.layers > 1 && !f.beginCompaction(c) {
		return
	}
	f.compact(true)
	f.storeHeader()
	f.Commit()
	c.Reply.OK()
}

// beginCompaction starts a draft. If it returns false, the command must return without a reply.
func (f *filter) beginCompaction(c *module.Call) bool {
	const slotsPerWork = 4
	if !f.BeginRead(int64(f.length/slotsPerWork)*int64(f.layers-1)) || !c.Takes(2*f.length, 0) {
		return false
	}
	f.Draft()
	return true
}

// Info runs CF.INFO.
func Info(c *module.Call) {
	var f filter
	if !f.openExisting(c, errNotFound) {
		return
	}
	c.Reply.Map(8)
	sketch.Field(c, "Size", f.length)
	sketch.Field(c, "Number of buckets", f.buckets)
	sketch.Field(c, "Number of filters", f.layers)
	sketch.Field(c, "Number of items inserted", f.items)
	sketch.Field(c, "Number of items deleted", f.deletions)
	sketch.Field(c, "Bucket size", f.bucketSize)
	sketch.Field(c, "Expansion rate", f.expansion)
	sketch.Field(c, "Max iterations", f.iterations)
}

// Debug runs CF.DEBUG.
func Debug(c *module.Call) {
	var f filter
	if f.openExisting(c, errNotFound) {
		c.Reply.BulkString(fmt.Sprintf(
			"bktsize:%d buckets:%d items:%d deletes:%d filters:%d max_iterations:%d expansion:%d",
			f.bucketSize, f.buckets, f.items, f.deletions, f.layers, f.iterations, f.expansion))
	}
}
