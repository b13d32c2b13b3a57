//go:build processes

package drill

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"time"
)

const (
	// turnover is the number of steps in which the pages write all of maxmemory.
	turnover = 100

	// cycle is the number of steps between two visits of a user, and the number for which a lock is held.
	cycle = 8

	// lruTick is the resolution of idle times. A step takes at least leastStep, because LRU cannot tell old keys from
	// new ones if the whole memory is written within a tick or two.
	lruTick   = time.Second
	leastStep = 5 * lruTick / turnover

	ttlSeconds   = "86400"
	sessionBytes = 5000
	jobBytes     = 1000
	clients      = 3 // in each step, this many users log in and this many workers take a lock
	returns      = 3 // the visits of a user after the login
)

// application is the clients of a site.
type application struct {
	*site
	random *rand.Rand
	noise  string // the source of all content
	now    int    // the number of the step

	wrapsPages bool // in most steps the pipeline of pages is a transaction, as by default in redis-py

	queue    *scriptQueue
	bull     *libraryQueue
	dramatiq *libraryQueue // only in the modes with queues alone
	channel  *channel
	sessions map[string]string // the content of those whose users will return
	locks    map[string]bool   // those that are held
	requests [cycle]int64      // the least that each counter of the rate limiter must have
}

func newApplication(s *site, installed libraries) *application {
	a := &application{site: s, random: rand.New(rand.NewPCG(1, 2)), queue: newScriptQueue(s),
		bull: startBullMQ(s, installed.bullMQ), channel: newChannel(s),
		sessions: map[string]string{}, locks: map[string]bool{}}
	if s.mode.onlyQueues {
		a.dramatiq = startDramatiq(s, installed.dramatiq)
	}
	noise := make([]byte, 1<<20+2**pageBytes)
	for i := range noise {
		noise[i] = byte('a' + a.random.IntN(26))
	}
	a.noise = string(noise)
	return a
}

func (a *application) content(bytes int) string {
	return a.noise[a.random.IntN(len(a.noise)-bytes):][:bytes]
}

// run takes some steps with all parts of the application.
func (a *application) run(steps int) {
	for range steps {
		pace := time.After(leastStep)
		a.browse()
		a.serveUsers()
		a.queue.push(4, a.content(jobBytes))
		a.queue.pushDelayed(4, a.content(jobBytes), a.now+cycle/2)
		a.queue.work(a.now)
		a.bull.add(2)
		if a.now%cycle == 0 {
			a.bull.settle()
		}
		a.channel.publish()
		a.awaitCopies()
		<-pace
	}
}

// browse reads pages, of which some are popular, until it has stored the missing ones of one step.
func (a *application) browse() {
	const overhead = 64 // about the memory of a key without its value
	n, pages := a.at(a.now), 8*maxMemory()/(*pageBytes+overhead)
	for left := maxMemory() / turnover; left > 0; {
		read := []string{"MGET"}
		for range 500 {
			read = append(read, "page:"+strconv.Itoa(int(float64(pages)*math.Pow(a.random.Float64(), 3))))
		}
		var writes [][]string
		found := a.do(n, read...).List
		for i, page := range found {
			if len(page.Text) > 0 {
				a.tally.add(hits, 1)
				continue
			}
			a.tally.add(misses, 1)
			if left > 0 {
				text := a.content(*pageBytes/2 + a.random.IntN(*pageBytes))
				writes = append(writes, []string{"SETEX", read[1+i], ttlSeconds, text})
				left -= len(text) + overhead
			}
		}
		if len(found) == 0 { // the error is counted
			return
		}
		if a.wrapsPages && a.now%(2*cycle) != 1 {
			writes = slices.Concat([][]string{{"MULTI"}}, writes, [][]string{{"EXEC"}})
		}
		a.pipeline(n, writes...)
	}
}

// serveUsers begins the next step, with its sessions, locks and rate limits.
func (a *application) serveUsers() {
	a.now++
	for client := range clients {
		a.visit(client)
		a.lock(client)
	}
	a.limit()
}

// name returns the key that a client has created in a step. It ends like a random token.
func name(prefix string, step, client int) string {
	token := rand.NewPCG(uint64(step), uint64(client))
	return fmt.Sprintf("%s%016x%016x", prefix, token.Uint64(), token.Uint64())
}

// visit logs one user in, and lets earlier ones return. Each reads its session and writes it back.
func (a *application) visit(client int) {
	var reads, writes [][]string
	for ago := range returns + 1 {
		key := name("session:", a.now-ago*cycle, client)
		reads = append(reads, []string{"GET", key})
		writes = append(writes, []string{"SETEX", key, ttlSeconds, a.content(sessionBytes)})
	}
	n := a.at(client)
	found, stored := a.pipeline(n, reads...), a.pipeline(n, writes...)
	for ago, write := range writes {
		key := write[1]
		if want, active := a.sessions[key]; active && found[ago].Err() == "" {
			a.tally.add(visits, 1)
			if string(found[ago].Text) != want {
				a.tally.harm(logouts, fmt.Sprintf("%s is %.20s at visit %d", key, found[ago], 1+ago))
			}
		}
		delete(a.sessions, key)
		if ago < returns && stored[ago].Err() == "" {
			a.sessions[key] = write[3]
		}
	}
}

const unlockScript = `if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0`

// lock takes a new lock. A second worker asks for the one of a cycle ago, which its holder then releases.
func (a *application) lock(client int) {
	take := func(key, token string) []string { return []string{"SET", key, token, "NX", "GET", "EX", ttlSeconds} }
	held, holder := name("lock:invoice:", a.now-cycle, client), name("", a.now-cycle, client)
	if a.locks[held] {
		a.tally.add(locks, 1)
		if v := a.do(a.at(client+1), take(held, "second")...); v.Err() == "" && string(v.Text) != holder {
			a.tally.harm(doubleLocks, held)
		}
	}
	delete(a.locks, held)
	next := name("lock:invoice:", a.now, client)
	replies := a.pipeline(a.at(client), take(next, name("", a.now, client)),
		[]string{"EVAL", unlockScript, "1", held, holder})
	a.locks[next] = replies[0].Err() == ""
}

const limitScript = `local n = redis.call('incr', KEYS[1]) redis.call('expire', KEYS[1], ARGV[1]) return n`

// limit counts a request of one caller. A retry may count twice, but the counter must never fall.
func (a *application) limit() {
	caller := a.now % cycle
	v := a.do(a.at(a.now), "EVAL", limitScript, "1", name("limit:", 0, caller), ttlSeconds)
	if v.Err() != "" {
		return
	}
	if v.Int <= a.requests[caller] {
		a.tally.harm(forgottenLimits, fmt.Sprintf("request %d follows request %d", v.Int, a.requests[caller]))
	}
	a.requests[caller] = v.Int
}

// makeRoom deletes a fifth of the pages, so that a server evicts nothing between its restart and warmUp.
func (a *application) makeRoom() {
	command := []string{"DEL", "page:0"}
	for _, key := range a.do(a.at(0), "KEYS", "page:*[01]").List {
		command = append(command, string(key.Text))
	}
	a.do(a.at(0), command...)
}

// warmUp shows a server that has just loaded its keys which of them are in use.
func (a *application) warmUp() {
	<-time.After(lruTick)
	for range cycle {
		a.serveUsers()
	}
	a.bull.add(2)
	a.settle()
}

// settle waits for all jobs and messages, and counts those that do not come.
func (a *application) settle() {
	a.bull.settle()
	a.queue.settle()
	a.channel.settle()
}
