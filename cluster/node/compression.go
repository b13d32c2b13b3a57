package node

import (
	"fmt"
	"math"
	"sync/atomic"
	"time"

	"duva/actor"
	"duva/cache"
	"duva/config"
)

// compression connects the compression of values with the node. The cache decides what to compress: see
// cache/compress.go. This file runs the training.
type compression struct {
	trainer actor.Ref[trainerMessage]
	visit   func()      // see trainerActor.begin
	busy    atomic.Bool // a round or a fitting is under way
	fitting fitting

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
type trainerMessage struct {
	part  *loadPart
	swept bool // the visit was that of awaitSweep
}

func (c *compression) start(n *Node) {
	a := &trainerActor{node: n}
	c.trainer = actor.Spawn(n.sys, "trainer", 1+loadAhead*n.layout.Owners, a)
	c.visit = a.begin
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

// begin begins a round. A fitting first completes the present sweep, which may make the round needless.
func (a *trainerActor) begin() {
	if a.node.memory.compression.fitting.runs.Load() {
		a.awaitSweep(0)
	} else {
		a.visit(0)
	}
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
	case !m.swept && a.trainer.Step(a.node.sys.Yield):
		a.visit(0)
		return
	case a.continueFitting(m.swept):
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
	c := &a.node.memory.compression
	c.fitting.rest.Add(-int64(p.items.Bytes()))
	if !c.busy.Load() || !c.trainer.Tell(trainerMessage{part: p}) {
		a.node.loaderRef.Tell(p)
	}
}

// compressor is the part of a shard actor for compression.
type compressor struct {
	used      bool  // the setting has been on
	scheduled bool  // see compressSoon
	cooling   bool  // the warm values exceed their pool
	wanted    int64 // the room that writes need, until the sweep has made it or a slice has freed nothing
	room      int64 // below maxmemory, when compressFirst last adjusted that pool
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
	due := a.wantsFitting() || a.space.WantsTraining()
	if due && c.busy.CompareAndSwap(false, true) {
		c.visit()
	}
}

// compressSoon compresses the values that wait for it, in slices between the requests.
func (a *shardActor) compressSoon() {
	if !a.compressor.used || a.compressor.scheduled || !a.space.Compresses() {
		return
	}
	a.compressor.scheduled = true
	n := a.node
	rest := sweepRest * time.Duration(len(n.shards)) / time.Duration(n.ports.Cores)
	a.inBackground(max(rest, sweepRest/2), func() {
		a.limitWarmValues()
		_, more := a.space.Compress()
		a.publishUsage()
		if a.compressor.scheduled = false; more {
			a.compressSoon()
		}
	})
}

// sweepRest lies between two slices on one core, so that a sweep takes only a part of each.
const sweepRest = time.Millisecond

// compressFirst compresses a slice at once if keys would otherwise be evicted or writes refused, and reports whether it
// has freed memory. lacking is the room that the caller is about to make otherwise. It also adjusts the warm
// values to the free memory.
func (a *shardActor) compressFirst(lacking int64) (freed bool) {
	limit := a.limits.bytes
	if !a.compressor.used {
		return false
	}
	if limit == 0 {
		a.limitWarmValues()
		return false
	}
	room, cooled := limit-a.counted(), false
	// Small changes wait for the next sweep, because this runs in each round.
	if change := room - a.compressor.room; a.compressor.cooling || max(change, -change) > limit>>10 {
		a.compressor.room = room
		cooled = a.limitWarmValues()
	}
	wanted := a.compressor.wanted
	if a.compressor.wanted = 0; lacking > 0 {
		wanted = room + lacking
	}
	if room >= limit/slackPart*2 {
		return false
	}
	// Without keys to evict, a log refuses a write at once, so the room must be there before the write is.
	if a.space.Compresses() && (room < max(0, wanted) || !a.node.memory.evictable()) {
		freed, _ = a.space.Compress()
	}
	if freed {
		a.compressor.wanted = wanted
	}
	return freed || cooled
}

// limitWarmValues adjusts the pool of warm values to the free memory. It reports whether the keys now count for less.
func (a *shardActor) limitWarmValues() (freed bool) {
	pool := min(a.node.memory.sheet().RoomForWarm(), math.MaxInt/4)
	freed, a.compressor.cooling = a.space.LimitWarmValues(int(pool))
	if a.compressor.cooling {
		a.relieveAfterInput()
	}
	return freed
}

// infoCompression is a part of INFO duva.
func infoCompression(w *facts) {
	c := w.stats.Compression
	w.add("compressed_values", c.Values)
	w.add("compressed_raw_bytes", c.Raw)
	w.add("compressed_bytes", c.Stored)
	w.add("compression_dictionary_bytes", c.DictionaryBytes)
	w.add("compression_warm_bytes", c.WarmBytes)
	w.add("compression_ratio", fmt.Sprintf("%.2f", ratio(int64(max(w.stats.Used+c.Raw-c.Stored-c.DictionaryBytes, 1)),
		int64(w.stats.Used))))
}
