package clustertest

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"duva/cluster/node/nodetest"
)

// through is a simulated database that receives the writes of some keys before their clients have the replies. For each key one client
// writes growing numbers, as for behind, and another one reads them.
type through struct {
	*behind
	setting string
}

const throughSetting = "--origin now:* postgres://simulated/db table t write through ttl 1h stale 1h timeout 500ms"

func newThrough(w *World) *through {
	db := newBehind(w)
	db.storing = map[string]bool{}
	db.slow = w.upTo(30 * time.Millisecond)
	return &through{db, throughSetting}
}

// throughReader is the script of the client that reads a key.
type throughReader struct {
	*through
	key   string
	least int
}

func (s *throughReader) next() []string {
	if s.least = 0; len(s.known[s.key]) > 0 {
		s.least = slices.Max(s.known[s.key])
	}
	return []string{"GET", s.key}
}

func (s *throughReader) replied(args []string, r nodetest.Reply) {
	if strings.HasPrefix(string(r.Raw), "-ORIGIN ") {
		return
	}
	if n, _ := strconv.Atoi(string(r.Text)); n < s.least && !slices.Contains(s.late[s.key], n) {
		s.w.Failf("origin:O5: %q returns %.100q after the write %d", args, r.Raw, s.least)
	}
}

func (s *throughReader) unclear([]string, time.Duration, bool) {}
func (s *throughReader) refused()                              {}

// check compares the database with the replies after the run, and with the cache.
func (o *through) check() { o.checkRows("origin:O5") }
