package cache

import (
	"fmt"
	"math/rand/v2"
	"os"
	"runtime"
	"strconv"
	"strings"
	"testing"
	"time"

	"duva/resp"
)

// The benchmarks use keys of 16 bytes and values of 64, unless they say otherwise.
const benchKeys = 1_000_000

func benchKey(b []byte, n int) []byte {
	b = strconv.AppendInt(append(b[:0], "key:"...), int64(1e12+n), 10)
	return append(b[:4], b[5:]...) // key:000000012345
}

func benchLayout(owners int) Layout {
	return Layout{Shards: 16, Owners: owners, Databases: 16, HashKey: [2]uint64{0x243f6a8885a308d3, 0x13198a2e03707344}}
}

// fillKeys sets n keys to values of 64 bytes, like a client.
func fillKeys(k *Keyspace, n int) {
	s := k.All()
	c := &Call{Now: testNow}
	v := []byte(strings.Repeat("v", 64))
	var buf []byte
	for i := range n {
		buf = benchKey(buf, i)
		key := k.layout.Key(buf)
		s.set(c, &key, v, 0)
	}
}

// variants returns 256 different keys of one length. If a benchmark wrote to the same key again and again, each
// read would wait for the write before it.
func variants(key string) (keys [256][]byte) {
	for i := range keys {
		keys[i] = []byte(key)
		keys[i][len(key)-1] = byte(i)
	}
	return keys
}

func BenchmarkHash(b *testing.B) {
	for _, n := range []int{4, 8, 16, 32, 64, 256} {
		keys := variants(strings.Repeat("k", n))
		b.Run(fmt.Sprintf("%d B", n), func(b *testing.B) {
			var sum uint64
			for i := range b.N {
				sum ^= hash(keys[i&255], [2]uint64{1, 2})
			}
			runtime.KeepAlive(sum)
		})
	}
}

func BenchmarkSlot(b *testing.B) {
	for _, key := range []string{"user", "key:000000012345", "{user1000}.following", strings.Repeat("k", 64)} {
		keys := variants(key)
		b.Run(fmt.Sprintf("%d B", len(key)), func(b *testing.B) {
			sum := 0
			for i := range b.N {
				sum += Slot(keys[i&255])
			}
			runtime.KeepAlive(sum)
		})
	}
}

func BenchmarkKey(b *testing.B) {
	l := benchLayout(4)
	keys := variants("key:000000012345")
	var sum uint64
	for i := range b.N {
		k := l.Key(keys[i&255])
		sum += k.Hash + uint64(k.Shard)
	}
	runtime.KeepAlive(sum)
}

// cpuTime returns a function that reports the processor time for n operations. Other programs on the machine
// disturb it less than the elapsed time.
func cpuTime(b *testing.B) (stop func(n int)) {
	runtime.LockOSThread()
	start := threadTime()
	return func(n int) {
		if end := threadTime(); end > 0 {
			b.ReportMetric(float64(end-start)/float64(n), "cpu-ns/op")
		}
		runtime.UnlockOSThread()
	}
}

var (
	benchGet = Command{Name: "get", Run: func(s *Space, c *Call) {
		if it, ok := s.lookupRead(c, &c.Keys[0]); ok {
			it.appendTo(c.Reply)
		}
	}}
	benchSet = Command{Name: "set", Run: func(s *Space, c *Call) { s.set(c, &c.Keys[0], c.Args[0], 0) }}
)

type noOrigins struct{}

func (noOrigins) Missing(*Key, Millis) (Absence, string)      { return Unknown, "" }
func (noOrigins) Store(*Space, *Call, bool) (Absence, string) { return Unknown, "" }
func (noOrigins) Written(*Key)                                {}
func (noOrigins) Emptied()                                    {}
func (noOrigins) Prefetches(*Key) bool                        { return true }
func (noOrigins) Lasting(*Call) bool                          { return false }
func (noOrigins) Patterns() []string                          { return nil }
func (noOrigins) Writes(*Key) uint32                          { return 0 }
func (noOrigins) Form([]byte) OriginForm                      { return 0 }
func (noOrigins) Edits([]byte) bool                           { return false }
func (noOrigins) Entire(*Key) bool                            { return false }

// BenchmarkBatch runs batches on one owner with a million keys. ns/op is the time for one key.
func BenchmarkBatch(b *testing.B) {
	k := NewKeyspace(benchLayout(1))
	fillKeys(k, benchKeys)
	s := k.Owned(0)
	r := rand.New(rand.NewPCG(1, 2))
	const many = 1 << 17
	keys := make([]Key, many)
	for i := range keys {
		keys[i] = k.layout.Key(benchKey(nil, r.IntN(benchKeys)))
	}
	v := [][]byte{[]byte(strings.Repeat("w", 64))}
	withOrigin := benchGet // all keys have an origin, and none is missing
	withOrigin.Name = "get with origins"
	withOrigin.demand = demand{needs: 1, lists: 1}
	for _, cmd := range []*Command{&benchGet, &benchSet, &withOrigin} {
		s.SetOrigins(func(int) Origins {
			if cmd == &withOrigin {
				return noOrigins{}
			}
			return nil
		})
		for _, depth := range []int{1, 4, 16, 32, 100} {
			b.Run(fmt.Sprintf("%s/%d", cmd.Name, depth), func(b *testing.B) {
				b.ReportAllocs()
				calls := make([]Call, depth)
				var batch Batch
				next := 0
				defer cpuTime(b)(b.N)
				for i := 0; i < b.N; i += depth {
					batch.Reset()
					for j := range calls {
						c := &calls[j]
						*c = Call{Cmd: cmd, Args: v, Keys: keys[next : next+1 : next+1], Now: testNow}
						next = (next + 1) % many
						batch.Add(c)
					}
					s.Run(&batch)
				}
			})
		}
		b.Run(cmd.Name+"/100 unstaged", func(b *testing.B) {
			c := &Call{Cmd: cmd, Args: v, Now: testNow, Reply: new(resp.Reply)}
			defer cpuTime(b)(b.N)
			for i := range b.N {
				at := i % many
				if i%100 == 0 {
					c.Reply.Reset()
				}
				c.Keys = keys[at : at+1]
				s.Do(c)
			}
		})
	}
}

func BenchmarkInsert(b *testing.B) {
	var key []byte
	v := []byte(strings.Repeat("v", 64))
	c := &Call{Now: testNow}
	var s *Space
	var k *Keyspace
	i := 0
	b.ReportAllocs()
	for b.Loop() {
		if i%benchKeys == 0 {
			k = NewKeyspace(benchLayout(1))
			s = k.All()
			runtime.GC()
		}
		key = benchKey(key, i)
		at := k.layout.Key(key)
		s.set(c, &at, v, 0)
		i++
	}
}

// BenchmarkSplit measures the longest pauses that growth causes: splitting a page of 124 items and doubling the
// directory at 10 and 100 million items.
func BenchmarkSplit(b *testing.B) {
	d := newPair(b, Layout{Shards: 1, Owners: 1, Databases: 1}).real.shards[0].need(0)
	pn := uint32(0)
	for i := range uint64(splitAt) {
		pn, _ = d.insert(i<<57 | i*0x10001<<32 | i)
	}
	var all moving
	all.load(d.st, pn)
	b.Run("page", func(b *testing.B) {
		for b.Loop() {
			d.split(pn, 0)
			d.merge2(pn, 0, &all)
		}
	})
	for _, million := range []int{10, 100} { // items in 16 shards
		b.Run(fmt.Sprintf("directory at %d million", million), func(b *testing.B) {
			dir := make([]uint32, million<<20/16/64)
			for b.Loop() {
				d.setDir(dir)
				d.double()
			}
		})
	}
}

func (d *dict) merge2(pn uint32, hash uint64, all *moving) {
	sibling := d.dir[len(d.dir)-1]
	d.st.head(pn).depth--
	d.st.freePage(d, sibling)
	d.setDir([]uint32{pn, pn})
	d.deepest = 0
	all.store(d.st, pn, pn, 0)
}

func BenchmarkExpire(b *testing.B) {
	k := NewKeyspace(benchLayout(1))
	s := k.All()
	c := &Call{Now: testNow}
	var key []byte
	fillKeys(k, benchKeys)
	b.Run("set", func(b *testing.B) {
		for i := range b.N {
			key = benchKey(key, i%benchKeys)
			at := k.layout.Key(key)
			it, _ := s.find(c, &at)
			it.setDeadline(testNow + 1000 + Millis(i))
		}
	})
	b.Run("sweep of nothing", func(b *testing.B) {
		for b.Loop() {
			for s.Due(testNow, 1000, nil) {
			}
		}
	})
	b.Run("sweep of all", func(b *testing.B) {
		n := 0
		stop := cpuTime(b)
		for b.Loop() {
			for s.Due(testNow+100*benchKeys, 1000, func(int, []byte, Millis) { n++ }) {
			}
		}
		stop(n)
	})
}

func BenchmarkScan(b *testing.B) {
	k := NewKeyspace(benchLayout(1))
	s := k.All()
	fillKeys(k, benchKeys)
	for _, limit := range []int{10, 1000, 1 << 20} {
		b.Run(strconv.Itoa(limit), func(b *testing.B) {
			n, bytes := 0, 0
			stop := cpuTime(b)
			for b.Loop() {
				for shard := range k.shards {
					pos, done := uint64(0), false
					for !done {
						pos, done = s.scanShard(scan{shard: shard, from: pos, limit: limit, now: testNow}, func(key []byte, it item) {
							bytes += int(key[0])
							n++
						})
					}
				}
			}
			stop(n)
		})
	}
}

// BenchmarkMemory reports the live heap and the resident memory for each key, before and after 2 million
// overwrites, and the time of a full garbage collection.
func BenchmarkMemory(b *testing.B) {
	for b.Loop() {
		before := resident()
		k := NewKeyspace(benchLayout(4))
		fillKeys(k, benchKeys)
		var m runtime.MemStats
		rss := resident() - before
		runtime.GC()
		runtime.ReadMemStats(&m)
		start := time.Now()
		runtime.GC()
		gc := time.Since(start)
		fillKeys(k, benchKeys)
		fillKeys(k, benchKeys)
		st := k.All().Stats()
		b.ReportMetric(float64(m.HeapAlloc)/benchKeys, "heap-B/key")
		b.ReportMetric(float64(rss)/benchKeys, "RSS-B/key")
		b.ReportMetric(float64(resident()-before)/benchKeys, "RSS-after-B/key")
		b.ReportMetric(float64(resident())/benchKeys, "RSS-total-B/key")
		b.ReportMetric(float64(st.Bytes)/benchKeys, "counted-B/key")
		b.ReportMetric(float64(st.SlabBytes)/benchKeys, "slab-B/key")
		b.ReportMetric(float64(gc.Microseconds())/1000, "gc-ms")
		runtime.KeepAlive(k)
	}
}

// resident returns the resident memory of this process, if /proc has it.
func resident() int {
	b, _ := os.ReadFile("/proc/self/statm")
	f := strings.Fields(string(b))
	if len(f) < 2 {
		return 0
	}
	n, _ := strconv.Atoi(f[1])
	return n * os.Getpagesize()
}
