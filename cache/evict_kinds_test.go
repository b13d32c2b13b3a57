package cache

import (
	"math/rand/v2"
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/actor/sim/simtest"
)

// waitingKeys arrive beside cached rows of 400 bytes, and are read when about half of the memory has been written.
// They take too much memory for the promise to small prefixes.
type waitingKeys struct {
	prefix       string
	every, bytes int     // one of so many bytes arrives after so many reads of rows
	again        float64 // the chance that a read writes the key again, for a further read
}

// lost returns the part of these reads that miss, after the policy has had time to learn.
func (w waitingKeys) lost(t *testing.T) float64 {
	const steps, wait = 45_000, 2500
	l, r := newLimited(t, LeastHitDensity, 2, 1<<20), rand.New(rand.NewPCG(1, 2))
	rows, due, reads, lost := rand.NewZipf(r, 1.01, 1, 9000), map[int][]string{}, 0, 0
	for step := range steps {
		if step == steps*2/3 {
			reads, lost = 0, 0
		}
		l.use("row:"+strconv.FormatUint(rows.Uint64(), 10), 400)
		var written []string
		for _, key := range due[step] {
			reads++
			lost += int(oneIf(!l.read(key)))
			if r.Float64() < w.again {
				written = append(written, key)
			}
		}
		if step%w.every == 0 {
			written = append(written, w.prefix+strconv.Itoa(1_000_000+step))
		}
		for _, key := range written {
			l.write(key, w.bytes)
			at := step + wait/2 + r.IntN(wait)
			due[at] = append(due[at], key)
		}
	}
	return float64(lost) / float64(reads)
}

func TestKeysThatWillSurelyBeReadOutlastTheRowsOfTheLongTail(t *testing.T) {
	simtest.Slow(t)
	for name, w := range map[string]waitingKeys{
		"results":                         {"result:", 20, 1500, 0},
		"results with the prefix of rows": {"row:", 20, 1500, 0},
		"results of nearly the same size": {"result:", 14, 1000, 0},
		"sessions":                        {"session:", 67, 1500, 0.8},
	} {
		assert.Less(t, w.lost(t), 0.1, name)
	}
}

// sessionSite is a web site whose pages read their session and write it back. Crawlers send no cookie, so each of
// their pages creates a session that nobody reads.
type sessionSite struct {
	leader *limited // evicts
	server *limited // serves the pages; it is the leader or a follower
}

func (s sessionSite) store(key string) {
	const bytes = 400
	if s.server == s.leader {
		s.leader.write(key, bytes)
		return
	}
	set := s.leader.table.Lookup([]byte("set"))
	s.leader.run(set, key, filler[:bytes])
	s.server.run(set, key, filler[:bytes])
	for s.leader.all.Used() > s.leader.limit {
		var victim string
		s.leader.all.Victims(s.leader.now, s.leader.calls, 1, func(_ int, key []byte, _ Millis) { victim = string(key) })
		s.leader.run(&Evict, victim, zero)
		s.server.run(&Evict, victim, zero)
	}
}

// lost returns the share of visits that find no session, after the policy has had time to learn. The sessions of all
// people fill less than half of the memory.
func (s sessionSite) lost() float64 {
	const visits, warm = 10_000, 7500
	r := rand.New(rand.NewPCG(1, 2))
	people := make([]string, 800)
	created, lost := 0, 0
	create := func() string {
		created++
		key := "session:" + strconv.Itoa(created)
		s.store(key)
		return key
	}
	for i := range people {
		people[i] = create()
	}
	for visit := range visits {
		key := people[r.IntN(len(people))]
		if !s.server.read(key) && visit >= warm {
			lost++
		}
		s.store(key)
		if s.server != s.leader { // the leader hears of the read after the write
			s.leader.all.ReceiveReads(s.leader.now, s.server.all.TakeReads(s.server.now, make([]byte, 0, 4096)))
		}
		if visit%20 == 0 {
			people[r.IntN(len(people))] = create()
		}
		for range 4 {
			create()
		}
	}
	return float64(lost) / (visits - warm)
}

func TestTheSessionsOfPeopleOutlastThoseOfCrawlers(t *testing.T) {
	simtest.Slow(t)
	replica := func() *limited { return newLimited(t, LeastHitDensity, 1, 1<<20) }
	alone := replica()
	assert.Less(t, sessionSite{alone, alone}.lost(), 0.12, "standalone")

	site := sessionSite{replica(), replica()}
	site.leader.all.TakeReads(site.leader.now, make([]byte, 0, 4096)) // from now on, it keeps track of other replicas
	assert.Less(t, site.lost(), 0.12, "at a follower")
}
