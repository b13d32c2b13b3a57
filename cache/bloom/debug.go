package bloom

import (
	"fmt"

	"duva/cache/module"
)

// redisSizeLevel is the feature level from which BF.INFO reports the same size as Redis. A script can store the reply.
const redisSizeLevel = 13

// The sizes of RedisBloom's structures, which are slightly larger than the descriptions in a value.
const (
	redisHeaderBytes = 32
	redisLayerBytes  = 64
)

// shownSize returns the size that BF.INFO reports for a filter with the given number of layers.
func (f filter) shownSize(c *module.Call, layers int) int64 {
	if c.Below(redisSizeLevel) {
		return int64(f.Len())
	}
	return int64(f.Len() + redisHeaderBytes - headerBytes + layers*(redisLayerBytes-layerBytes))
}

// Debug runs BF.DEBUG.
func Debug(c *module.Call) {
	f, ok := openExisting(c)
	if !ok {
		return
	}
	s := f.summary()
	c.Reply.Array(1 + s.layers)
	c.Reply.BulkString(fmt.Sprintf("size:%d", s.items))
	for l := range f.layers() {
		c.Reply.BulkString(fmt.Sprintf("bytes:%d bits:%d hashes:%d hashwidth:64 capacity:%d size:%d ratio:%.6g",
			l.bytes, l.bits, l.hashes, l.capacity, l.items, l.rate))
	}
}
