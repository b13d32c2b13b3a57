package estimate

import (
	"errors"
	"strconv"
	"sync"

	"duva/cache"
	"duva/resp"
)

// engine measures the memory of values by loading them into a private keyspace, of the same kind as a server's.
type engine struct {
	space *cache.Space
	reply resp.Reply
	stats cache.Stats
}

// now is the time of all calls. It precedes every deadline, so nothing expires.
const now cache.Millis = 1

var commands = sync.OnceValue(func() *cache.Table { return cache.NewTable(cache.Commands) })

func newEngine(databases int) *engine {
	layout := cache.Layout{Shards: 1, Owners: 1, Databases: databases}
	layout.HashKey = [2]uint64{0x9e3779b97f4a7c15, 0xbf58476d1ce4e5b9} // arbitrary
	e := &engine{space: cache.NewKeyspace(layout).All()}
	e.space.SetEviction(cache.Eviction{})
	return e
}

// do runs a command on one key.
func (e *engine) do(db int, command, key string, more ...[]byte) resp.Value {
	args := append([][]byte{[]byte(command), []byte(key)}, more...)
	keys := []cache.Key{e.space.Layout().Key(args[1])}
	e.reply.Reset()
	e.space.Do(&cache.Call{Cmd: commands().Find(args), Args: args, Keys: keys, DB: db, Now: now, Reply: &e.reply})
	v, _, _ := resp.Decode(e.reply.AppendTo(nil))
	return v
}

// errDamaged replaces the keyspace's errors, which would reveal the key.
var errDamaged = errors.New("a sampled value is damaged, so Duva would refuse to load it")

func (e *engine) load(k *Key) error {
	if e.space.Load(&k.Value.items, now) != nil {
		return errDamaged
	}
	return nil
}

// remove deletes a key, and returns the bytes that its name and value used.
func (e *engine) remove(k *Key) float64 {
	before := e.itemBytes()
	e.do(k.DB.Number, "DEL", k.Name)
	return float64(before - e.itemBytes())
}

func (e *engine) itemBytes() int {
	for e.space.Free() {
	}
	e.space.ReadStats(&e.stats)
	return e.stats.SlabUsed + e.stats.BlobBytes
}

// trainingRounds is the number of rounds after which dictionaries barely improve on the same keys.
const trainingRounds = 4

// train trains dictionaries on the current keys and compresses those keys. Keys added later use the same dictionaries.
func (e *engine) train() {
	e.space.SetCompression(cache.CompressLearned)
	var trainer cache.Trainer
	for range trainingRounds {
		for more := true; more; more = trainer.Step(nil) {
			e.space.Visit(&trainer)
		}
		e.compress()
	}
}

// compress compresses all values that are waiting for compression.
func (e *engine) compress() {
	for more := true; more; {
		_, more = e.space.Compress()
	}
}

// prefixes returns the prefixes that MEMORY PREFIXES would show.
func (e *engine) prefixes() (names []string) {
	e.space.WantPrefixes()
	e.space.SamplePrefixes()
	for _, row := range e.space.Prefixes() {
		names = append(names, row.Prefix)
	}
	return names
}

// tableBytes returns the size of the hash table for a database, given the number of keys and how many of them expire.
//
// All pages of a table split at about the same time, so the load factor repeats each time the number of keys doubles. A
// model with a half, a quarter or an eighth of the keys therefore has the same bytes per key.
func tableBytes(keys, expiring int64) float64 {
	const maxModeled = 1 << 16
	modelled := keys
	for modelled > maxModeled {
		modelled /= 2
	}
	e := newEngine(1)
	var items cache.Items
	var name []byte
	// The keys are loaded in two equal batches, and sizes holds the table's size after each. The difference between
	// them is the cost of one batch, without the table's fixed overhead.
	var sizes [2]int
	for half := range int64(len(sizes)) {
		for i := range modelled {
			var deadline cache.Millis
			if float64(i)/float64(modelled) < float64(expiring)/float64(keys) {
				deadline = now + 1
			}
			name = strconv.AppendInt(name[:0], half*modelled+i, 10)
			items.Add(0, name, nil, deadline)
		}
		_ = e.space.Load(&items, now) // cannot fail for strings with distinct names
		items.Clear()
		sizes[half] = e.space.Stats().TableBytes
	}
	return float64(sizes[1]-sizes[0]) * float64(keys) / float64(max(modelled, 1))
}
