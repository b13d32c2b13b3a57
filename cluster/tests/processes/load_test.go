//go:build processes

package processes

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/stretchr/testify/require"
)

// load is a number of clients that write all the time. Each write has a key of its own and is repeated until a server
// acknowledges it.
type load struct {
	s       *servers
	stop    atomic.Bool
	all     sync.WaitGroup
	writers []*writer
}

// writer is one client of a load. All its keys have the same tag, so they belong to one shard.
type writer struct {
	tag, number int

	mu       sync.Mutex
	written  int       // acknowledged writes, since the start
	by       string    // the server that acknowledged the last one
	last     time.Time // its time
	gap      time.Duration
	took     []time.Duration // by each write since the last report
	moved    []time.Duration // ... that another server has acknowledged than the one before
	failures map[string]int  // replies other than OK and MOVED since the last report, and connections that ended instead
}

// startLoad starts two clients for each tag, which together write at most rate keys a second.
func startLoad(s *servers, rate int) *load {
	l := &load{s: s}
	s.t.Cleanup(func() { l.stop.Store(true) }) // after a failure, the clients must not disturb other tests
	for i := range 2 * tags {
		w := &writer{tag: i % tags, number: i, last: time.Now(), failures: map[string]int{}}
		l.writers = append(l.writers, w)
		l.all.Go(func() { l.write(w, time.Second*2*tags/time.Duration(rate)) })
	}
	return l
}

func (w *writer) key(n int) string { return key(w.tag, fmt.Sprintf("load%d:%d", w.number, n)) }

func (l *load) write(w *writer, period time.Duration) {
	c := newClient(l.s, w.number)
	defer c.close()
	for n, next := 0, time.Now(); !l.stop.Load(); {
		begun := time.Now()
		v, out := c.do(w.tag, "SET", w.key(n), strconv.Itoa(n))
		now := time.Now()
		w.mu.Lock()
		if out == done {
			n++
			w.took = append(w.took, now.Sub(begun))
			if by := c.where[w.tag]; by != w.by && n > 1 {
				w.moved = append(w.moved, now.Sub(begun))
			}
			w.written, w.by, w.gap, w.last = n, c.where[w.tag], max(w.gap, now.Sub(w.last)), now
		} else {
			w.failures[string(v.Text)]++
		}
		w.mu.Unlock()
		if next = next.Add(period); time.Until(next) < -period {
			next = now
		}
		pause(time.Until(next))
	}
}

// summary describes the writes since the last one.
type summary struct {
	writes        int
	gaps          []time.Duration // for each client, the longest time without an acknowledged write, ascending
	p50, p99, max time.Duration   // of the time for a write
	moved         []time.Duration // the times for the writes that were redirected, ascending
	failures      map[string]int
}

func (s summary) String() string {
	return fmt.Sprintf("%d writes, p50 %v, p99 %v, max %v; %d redirected, p50 %v, p99 %v, max %v; longest gap of a client %v; other replies: %v",
		s.writes, s.p50, s.p99, s.max, len(s.moved), part(s.moved, 50), part(s.moved, 99), part(s.moved, 100),
		s.gaps[len(s.gaps)-1].Round(time.Millisecond), s.failures)
}

// report returns the summary of the writers that the function of chooses, and begins the next one.
func (l *load) report(of func(*writer) bool) summary {
	s := summary{failures: map[string]int{}}
	var took []time.Duration
	for _, w := range l.writers {
		if of != nil && !of(w) {
			continue
		}
		w.mu.Lock()
		took = append(took, w.took...)
		s.moved = append(s.moved, w.moved...)
		s.gaps = append(s.gaps, max(w.gap, time.Since(w.last)))
		for text, n := range w.failures {
			s.failures[text] += n
		}
		w.took, w.moved, w.gap = w.took[:0], w.moved[:0], 0
		clear(w.failures)
		w.mu.Unlock()
	}
	s.writes = len(took)
	s.p50, s.p99, s.max = part(took, 50), part(took, 99), part(took, 100)
	slices.Sort(s.gaps)
	return s
}

// part returns the time that a percentage of the list does not exceed. It sorts the list.
func part(all []time.Duration, percent int) time.Duration {
	if len(all) == 0 {
		return 0
	}
	slices.Sort(all)
	return all[(len(all)-1)*percent/100].Round(10 * time.Microsecond)
}

// awaitProgress waits until each client has written again.
func (l *load) awaitProgress() {
	now := time.Now()
	for _, w := range l.writers {
		l.s.await(func() bool {
			w.mu.Lock()
			defer w.mu.Unlock()
			return w.last.After(now)
		}, "no write with tag %d succeeds", w.tag)
	}
}

// end stops the clients, and reads all acknowledged writes.
func (l *load) end() {
	l.stop.Store(true)
	l.all.Wait()
	l.s.t.Logf("all %d acknowledged writes are there", l.read(l.s, l.written()))
}

// written returns the number of acknowledged writes of each client.
func (l *load) written() (all []int) {
	for _, w := range l.writers {
		w.mu.Lock()
		all = append(all, w.written)
		w.mu.Unlock()
	}
	return all
}

// read reads the first writes of each client from the servers of a cluster, and returns their number.
func (l *load) read(s *servers, written []int) (total int) {
	c := newClient(s, 0)
	defer c.close()
	for i, w := range l.writers {
		for from := 0; from < written[i]; from += 500 {
			args := []string{"MGET"}
			for n := from; n < min(from+500, written[i]); n++ {
				args = append(args, w.key(n))
			}
			s.await(func() bool {
				v, out := c.do(w.tag, args...)
				for i := range v.List {
					require.Equal(s.t, strconv.Itoa(from+i), string(v.List[i].Text), "the acknowledged value of %s", args[1+i])
				}
				return out == done
			}, "the keys with tag %d cannot be read", w.tag)
		}
		total += written[i]
	}
	return total
}

// fill writes a number of megabytes in values of 1 KB, which are spread over all shards.
func (s *servers) fill(megabytes int) {
	const perCommand = 100
	value := strings.Repeat("v", 1000)
	var all sync.WaitGroup
	for tag := range tags {
		all.Go(func() {
			c := newClient(s, tag)
			defer c.close()
			for n := 0; n < megabytes*1000/tags; n += perCommand {
				args := []string{"MSET"}
				for i := range perCommand {
					args = append(args, key(tag, fmt.Sprintf("fill%d", n+i)), value)
				}
				for out := refused; out != done; {
					_, out = c.do(tag, args...)
				}
			}
		})
	}
	all.Wait()
}
