package node

import (
	"fmt"
	"sync/atomic"
	"time"

	"duva/actor"
	"duva/cache"
	"duva/config"
)

// compression connects the compression of values with the node. The cache decides what to compress: see
// cache/compress.go. This file runs the training, and keeps the raw size of the keys within the disk.
type compression struct {
	trainer actor.Ref[trainerMessage]
	visit   func()      // begins a round
	busy    atomic.Bool // a round is under way

	saved    atomic.Int64 // bytes that the values would take more without compression
	rawLimit atomic.Int64 // see limitRaw; 0: there is none
}

// trainerActor owns the cache.Trainer, and lends it to one shard actor after the other.
//
// Mailbox: one message of the round, and the parts that the loader has under way.
type trainerActor struct {
	node    *Node
	trainer cache.Trainer
	parts   []*loadPart // return to the loader when the round ends
}

// trainerMessage is a part that has been loaded. Without one, it says that all shard actors have been visited.
type trainerMessage struct{ part *loadPart }

func (c *compression) start(n *Node) {
	a := &trainerActor{node: n}
	c.trainer = actor.Spawn(n.sys, "trainer", 1+loadAhead*n.layout.Owners, a)
	c.visit = func() { a.visit(0) }
}

// compressionOf translates the setting to the cache.
func compressionOf(cfg *config.Config, ports *Ports) cache.Compression {
	switch {
	case ports.CompressAll:
		return cache.CompressAll
	case cfg.Compression:
		return cache.CompressLearned
	}
	return cache.CompressNone
}

// visit passes the trainer to the shard actors from one on, and then back to this actor.
func (a *trainerActor) visit(owner int) {
	n := a.node
	if owner == len(n.shards) {
		n.memory.compression.trainer.Tell(trainerMessage{})
		return
	}
	shard := n.shards[owner]
	shard.scheduleAfterInput(func() {
		shard.space.Visit(&a.trainer)
		shard.compressSoon()
		a.visit(owner + 1)
	})
}

// Receive implements actor.Receiver.
func (a *trainerActor) Receive(m trainerMessage) {
	busy := &a.node.memory.compression.busy
	switch {
	case m.part != nil:
		if a.parts = append(a.parts, m.part); busy.Load() {
			return
		}
	case a.trainer.Step(a.node.sys.Yield):
		a.visit(0)
		return
	default:
		busy.Store(false)
	}
	for _, p := range a.parts {
		a.node.loaderRef.Tell(p)
	}
	a.parts = nil
}

// returnPart returns a part to the loader. During a round the loader has to wait, or else it would fill the memory with
// raw values that fit only compressed.
func (a *shardActor) returnPart(p *loadPart) {
	if c := &a.node.memory.compression; !c.busy.Load() || !c.trainer.Tell(trainerMessage{p}) {
		a.node.loaderRef.Tell(p)
	}
}

// compressor is the part of a shard actor for compression.
type compressor struct {
	used      bool  // the setting has been on
	scheduled bool  // see compressSoon
	saved     int64 // its part of compression.saved
}

// publishCompression is the part of publishUsage. It begins a round of training if one is due.
func (a *shardActor) publishCompression() {
	c, figures := &a.node.memory.compression, a.space.Compressed()
	// Small changes wait, because all actors share the sum.
	if more := int64(figures.Raw-figures.Stored) - a.compressor.saved; max(more, -more) > a.compressor.saved>>10 {
		a.compressor.saved += more
		c.saved.Add(more)
	}
	if a.space.WantsTraining() && c.busy.CompareAndSwap(false, true) {
		c.visit()
	}
}

// compressSoon compresses the values that wait for it, in slices between the requests.
func (a *shardActor) compressSoon() {
	if !a.compressor.used || a.compressor.scheduled {
		return
	}
	a.compressor.scheduled = true
	n := a.node
	rest := sweepRest * time.Duration(len(n.shards)) / time.Duration(n.ports.Cores)
	new(actor.Hold).StartAfter(n.sys, max(rest, sweepRest/2), func() {
		_, more := a.space.Compress()
		a.publishUsage()
		if a.compressor.scheduled = false; more {
			a.compressSoon()
		}
	}, n.shardRefs[a.owner].Token())
}

// sweepRest lies between two slices on one core. If the sweep kept all cores busy, requests would wait for Go's
// scheduler, which looks at the sockets only every 10 ms then.
const sweepRest = time.Millisecond

// compressFirst compresses a slice at once if keys would otherwise be evicted, and reports whether it has freed memory.
func (a *shardActor) compressFirst() (freed bool) {
	if limit := a.limits.bytes; a.compressor.used && limit != 0 && a.counted() > limit-limit/slackPart*2 {
		freed, _ = a.space.Compress()
	}
	return freed
}

// The manual's rule for the disk of a log is diskFactor times the data, and diskBase.
const (
	diskFactor = 3
	diskBase   = 128 << 20
)

// limitRaw derives the most raw data from the space of the log. Snapshots have the raw size, and on a disk that they
// have outgrown, all writes would fail. So at this limit the node acts as it does at maxmemory.
func (m *memory) limitRaw(space, maxMemory int64) {
	c := &m.compression
	if space == 0 || maxMemory == 0 {
		c.rawLimit.Store(0)
		return
	}
	// Another program may fill the disk for a moment, for which no key that fitted before is evicted.
	fitted := min(c.rawLimit.Load(), m.raw())
	c.rawLimit.Store(max(maxMemory, (space-diskBase)/diskFactor, fitted))
}

// raw returns the memory that the keys would take without compression.
func (m *memory) raw() int64 { return m.ofOwners() + m.compression.saved.Load() }

// limitRoom lowers the room below maxmemory to that below the raw limit, counted in compressed bytes.
func (c *compression) limitRoom(used, room int64) int64 {
	saved := c.saved.Load()
	if saved <= 0 || c.rawLimit.Load() == 0 {
		return room
	}
	raw := float64(used + saved)
	return min(room, int64((float64(c.rawLimit.Load())-raw)*float64(used)/raw))
}

// diskNeeded returns the space that the log needs when maxmemory is full of values like the present ones, or 0 if that
// cannot be told yet.
func (m *memory) diskNeeded(maxMemory int64) int64 {
	used := m.ofOwners()
	if m.compression.saved.Load() <= max(used/8, maxMemory/32) || maxMemory == 0 {
		return 0
	}
	return int64(float64(m.raw())/float64(used)*float64(maxMemory))*diskFactor + diskBase
}

// Capacity returns the most that the snapshots of all keys can take, or 0 if nothing limits them.
func (n *Node) Capacity() int64 {
	if c := &n.memory.compression; n.Config().Compression || c.saved.Load() > 0 {
		return c.rawLimit.Load()
	}
	return n.Config().MaxMemory
}

// infoCompression is a part of INFO duva.
func infoCompression(w *facts) {
	c := w.stats.Compression
	w.add("compressed_values", c.Values)
	w.add("compressed_raw_bytes", c.Raw)
	w.add("compressed_bytes", c.Stored)
	w.add("compression_dictionary_bytes", c.DictionaryBytes)
	w.add("compression_ratio", fmt.Sprintf("%.2f", ratio(int64(max(w.stats.Used+c.Raw-c.Stored-c.DictionaryBytes, 1)),
		int64(w.stats.Used))))
}
