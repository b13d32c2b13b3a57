//go:build processes

package release

import (
	"fmt"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"duva/resp/proctest"
)

// writers are the clients that write while a cluster is upgraded.
type writers struct {
	each    [6]writer
	ended   atomic.Bool
	running sync.WaitGroup
}

func startWriters(all []*server) *writers {
	ws := new(writers)
	for i := range ws.each {
		ws.running.Go(func() { ws.each[i].run(i, all, &ws.ended) })
	}
	return ws
}

func (ws *writers) stop() {
	ws.ended.Store(true)
	ws.running.Wait()
}

// progress waits until each writer has had enough further writes acknowledged to go around its lists twice.
func (ws *writers) progress(t *testing.T) {
	var goals [len(ws.each)]int64
	for i := range goals {
		goals[i] = ws.each[i].count.Load() + 2*lists
	}
	proctest.Await(t, func() error {
		for i, goal := range goals {
			if ws.each[i].count.Load() < goal {
				return fmt.Errorf("client %d cannot write", i)
			}
		}
		return nil
	})
}

// check compares the lists on a server with the replies. The writers must have stopped.
func (ws *writers) check(s *server) {
	for i := range ws.each {
		ws.each[i].check(i, s)
	}
}

// lists is the number of lists of each writer.
const lists = 16

// writer appends 0, 1, 2 and so on to its lists in turn. It sends no number twice.
type writer struct {
	count        atomic.Int64 // of acknowledged writes
	acknowledged []bool       // by number
}

func listOf(writer, number int) string { return fmt.Sprintf("w%d:%d", writer, number%lists) }

func (w *writer) run(id int, all []*server, ended *atomic.Bool) {
	c := all[id%len(all)].client()
	defer c.Close()
	for n := 0; !ended.Load(); n++ {
		_, err := c.Do("RPUSH", listOf(id, n), strconv.Itoa(n))
		w.acknowledged = append(w.acknowledged, err == nil)
		if err == nil {
			w.count.Add(1)
		} else {
			c.Home = all[n%len(all)].address()
		}
		<-time.After(4 * time.Millisecond)
	}
}

// check compares the lists with the replies. A write without an acknowledgement may be missing, but not there twice.
func (w *writer) check(id int, s *server) {
	c := s.client()
	defer c.Close()
	for list := range lists {
		var want, found []int
		for n := list; n < len(w.acknowledged); n += lists {
			if w.acknowledged[n] {
				want = append(want, n)
			}
		}
		s.await(func() error {
			v, err := c.Do("LRANGE", listOf(id, list), "0", "-1")
			for _, element := range v.List {
				n, _ := strconv.Atoi(string(element.Text))
				found = append(found, n)
			}
			return err
		})
		assert.Len(s.t, slices.Compact(slices.Sorted(slices.Values(found))), len(found), "%s has a number twice", listOf(id, list))
		assert.Equal(s.t, want, slices.DeleteFunc(found, func(n int) bool { return !w.acknowledged[n] }), listOf(id, list))
	}
}
