package workloadtest

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"duva/cache/internal/slab"
)

const (
	turnRounds = 32                     // in so many rounds, the application writes as much as maxmemory
	shortRound = 250 * time.Millisecond // a turn takes several seconds, which are the unit of the idle times in a dump
	hintTime   = 200 * time.Millisecond // in which the other nodes learn of a read
	recallTime = time.Second            // in which a node that has started fetches the last uses of so few keys
)

// promise is one of the three in cache.md.
type promise string

const (
	recentKeys  promise = "recently used keys stay"
	smallGroups promise = "small groups of keys stay as long as under LRU"
	collections promise = "collections leave only among the oldest keys"
)

// item is a key of the application. Its times count the bytes that the application had written before.
type item struct {
	key     string
	bytes   int
	promise promise // the strongest that applies
	written int
	used    int // its last read or write
	known   int // the last of these uses that no crash can have wiped out
}

// application is the only client of a turning day. It knows the last use of each key.
type application struct {
	*client
	items     []*item
	pages     []*item
	regulars  []*item // sessions that are only read
	written   int     // bytes
	recalling bool    // see workThroughRestarts
	roundTime time.Duration
}

// turnOver replaces the keys of the cache about twice, and checks the promises before and after the event.
func turnOver(c *client) {
	a := &application{client: c, roundTime: shortRound}
	if c.mode.nodes() == 1 { // the heartbeats of a cluster make simulated time expensive
		a.roundTime = pick(c.rand, shortRound, c.longRound, c.longRound)
	}
	var lasting []string
	if strings.HasPrefix(c.policy, "volatile-") { // nobody uses these keys, so only their lack of a TTL keeps them
		for i := range 4 {
			lasting = append(lasting, fmt.Sprint("page:lasting", i))
			c.insist(command{"SET", lasting[i], "v"})
		}
	}
	for range turnRounds + c.rand.IntN(turnRounds/2) {
		a.round()
	}
	a.audit()
	if a.losesOrder() {
		for _, it := range a.items {
			it.known = -c.maxMemory
		}
	}
	c.beginEvent()
	if c.rand.IntN(2) == 0 && !c.event.has(slows) {
		c.awaitEvent()
		c.site.pause(recallTime)
	} else if c.event.has(interrupts) {
		a.workThroughRestarts()
	}
	for range turnRounds / 2 {
		a.round()
	}
	if len(lasting) > 0 && c.count(lasting) < len(lasting) {
		failf("%s has evicted a key without a TTL", c.policy)
	}
}

// losesOrder reports whether the event wipes out the order of the writes before it. The logs of shards replay at
// different paces, and the files of 0.9.0 lack the order of use.
func (a *application) losesOrder() bool {
	return a.event.killsAll() && a.mode == sharded || a.event.has(upgrades) && a.runsReleases && a.mode.nodes() == 1
}

// workThroughRestarts goes on while nodes start. Until they have fetched the last uses, they may evict keys whose reads
// only the others know, as the manual says.
func (a *application) workThroughRestarts() {
	a.recalling = a.mode.nodes() > 1 && !a.event.has(stopsAll)
	for range pick(a.rand, 2, 6) {
		a.round()
	}
	a.awaitEvent()
	a.site.pause(recallTime)
	a.audit()
	a.recalling = false
}

// round writes new keys, and reads some. Those that nobody reads are large, so that only a promise makes LHD keep them.
func (a *application) round() {
	began, now, stage := a.site.now(), a.written, a.stage.Load()
	size := a.maxMemory / 2000
	batch := []command{
		a.create("lock", 2*size, smallGroups),
		a.create("page", 8*size, recentKeys),
		a.create("page", 4*size, collections),
	}
	for range 4 {
		batch = append(batch, a.create("session", size/4, smallGroups))
		a.regulars = append(a.regulars, a.items[len(a.items)-1])
	}
	batch = append(batch, command{"EXPIRE", batch[2][1], lifetime})
	for a.written < now+a.maxMemory/turnRounds {
		batch = append(batch, a.create("page", size/2+a.rand.IntN(size), recentKeys))
		a.pages = append(a.pages, a.items[len(a.items)-1])
	}
	tries := 0
	a.retry(func() {
		tries++
		a.do(batch...)
	})
	a.written += (tries - 1) * (a.written - now) // an event may take the replies of writes that have run
	var reads []*item
	for range 60 {
		reads = append(reads, a.pages[max(0, len(a.pages)-1-int(a.rand.ExpFloat64()*150))])
	}
	for range len(a.regulars) / 6 {
		reads = append(reads, pick(a.rand, a.regulars...))
	}
	a.read(reads)
	a.site.pause(max(0, a.roundTime-a.site.now().Sub(began)))
	if stage != beforeEvent {
		a.audit()
	}
}

// create returns the command that stores a new key.
func (a *application) create(prefix string, bytes int, p promise) command {
	const keyBytes = 100 // beside the value
	n := len(a.items)
	key := fmt.Sprintf("%s:{%d}%d", prefix, n/4, n)
	taken := bytes + keyBytes
	if taken <= slab.MaxCell { // the promises count the memory that the data takes
		taken = slab.CellFor(taken)
	}
	it := &item{key, taken, p, a.written, a.written, a.written}
	if a.stage.Load() == duringEvent && a.losesOrder() { // the event may not have struck yet
		it.known = -a.maxMemory
	}
	a.items, a.written = append(a.items, it), a.written+taken
	value := a.noise(bytes)
	if p != collections {
		return command{"SET", key, value, "EX", lifetime}
	}
	return pick(a.rand, command{"SADD", key, value}, command{"ZADD", key, "1", value}, command{"RPUSH", key, value},
		command{"XADD", key, "*", "event", value})
}

// read reads keys at any node. A key whose protection had ended may still leave until all nodes know of the read.
func (a *application) read(items []*item) {
	stage, e := a.stage.Load(), &a.event
	// A node may end before it has told anybody of a read, and a crash of all nodes wipes out the earlier ones too.
	forgotten := stage == duringEvent && e.has(kills|stopsAll) || stage == beforeEvent && e.killsAll()
	a.moveOn()
	a.insist(append(command{"MGET"}, keysOf(items)...))
	a.site.pause(hintTime)
	missing := a.missing(items)
	for _, it := range items {
		if slices.Contains(missing, it) {
			continue
		}
		it.used = a.written
		if !forgotten {
			it.known = it.used
		}
	}
	isMissing := func(it *item) bool { return slices.Contains(missing, it) }
	a.pages, a.regulars = slices.DeleteFunc(a.pages, isMissing), slices.DeleteFunc(a.regulars, isMissing)
}

// promised returns the keys that must exist now. LRU only draws samples, so it is sure to keep just the younger half.
func (a *application) promised() map[promise][]*item {
	byUse := slices.SortedFunc(slices.Values(a.items), func(x, y *item) int { return cmp.Compare(y.used, x.used) })
	youngerHalf, left := -1, (a.maxMemory-a.reserved())/2
	for _, it := range byUse {
		left -= it.bytes
		if left < 0 {
			youngerHalf = it.used
			break
		}
	}
	all := map[promise][]*item{}
	for _, it := range a.items {
		switch {
		case a.written-it.known < a.maxMemory/4:
			all[recentKeys] = append(all[recentKeys], it)
		case it.promise != recentKeys && it.known > youngerHalf:
			all[it.promise] = append(all[it.promise], it)
		}
	}
	return all
}

// audit ends the application if a promised key is missing. EXISTS is no use of a key.
func (a *application) audit() {
	promised := a.promised()
	for _, p := range []promise{recentKeys, smallGroups, collections} {
		lost := a.missing(promised[p])
		for _, it := range lost {
			if a.recalling && it.known > it.written {
				it.known = it.written
				continue
			}
			failf("%s, but %d of %d are lost in stage %d: %d%% of maxmemory has followed the use of %+v",
				p, len(lost), len(promised[p]), a.stage.Load(), 100*(a.written-it.known)/a.maxMemory, *it)
		}
	}
}

// missing returns the items that the servers lack.
func (a *application) missing(items []*item) []*item {
	switch half := len(items) / 2; a.count(keysOf(items)) {
	case len(items):
		return nil
	case 0:
		return items
	default:
		return slices.Concat(a.missing(items[:half]), a.missing(items[half:]))
	}
}

func keysOf(items []*item) []string {
	keys := make([]string, len(items))
	for i, it := range items {
		keys[i] = it.key
	}
	return keys
}
