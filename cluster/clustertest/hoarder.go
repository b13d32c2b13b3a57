package clustertest

import (
	"strconv"
	"strings"
	"time"

	"duva/cluster/node/nodetest"
	"duva/resp"
)

// hoarder is the script of a client that writes more than the servers may keep. All its keys have a deadline, which comes
// long after the run, so they may be evicted. No other key may: the policy is noeviction or one of the volatile ones.
type hoarder struct {
	w      *World
	name   string
	values map[string]string // the values that the servers may still have; "?": unclear
}

func newHoarder(w *World, name string) *hoarder {
	w.After(time.Second, w.makeRoom)
	return &hoarder{w: w, name: name, values: map[string]string{}}
}

// The labels for a cluster that asks for more memory.
const (
	copiesWait   = "log: cannot place replicas, because no node has enough free memory: raise maxmemory, or add a node"
	drainTooFull = "no room for a drain"
)

// makeRoom raises maxmemory after the faults if the cluster has asked for that. It would never come to rest otherwise.
func (w *World) makeRoom() {
	w.After(time.Second, w.makeRoom)
	for _, s := range w.servers {
		if w.healing && s.up && w.labels[copiesWait]+w.labels[drainTooFull] > 0 {
			w.send(s, func(string) {}, "CONFIG", "SET", "maxmemory", "8mb")
		}
	}
}

func (h *hoarder) next() []string {
	r := h.w.Rand
	key := h.name + strconv.Itoa(r.IntN(300))
	switch r.IntN(6) {
	case 0, 1:
		return []string{"GET", key}
	case 2:
		return []string{"DEL", key}
	}
	return []string{"SET", key, strings.Repeat(strconv.Itoa(r.IntN(1e9)), 1+r.IntN(1000)), "EX", "10000"}
}

func (h *hoarder) replied(args []string, r nodetest.Reply) {
	was, written := h.values[args[1]]
	switch {
	case args[0] == "SET" && string(r.Raw) == "+OK\r\n":
		h.values[args[1]] = args[2]
	case args[0] == "DEL" && r.Value.Kind == resp.KindInt && (written || r.Value.Int == 0):
		delete(h.values, args[1])
	case args[0] == "GET" && r.Value.Kind == resp.KindBulk && r.Value.Null && (!written || was == "?" || h.w.policy() != "noeviction"):
		if written && was != "?" {
			h.w.sometimes("key evicted")
		}
		delete(h.values, args[1]) // only a write may bring it back
	case args[0] == "GET" && r.Value.Kind == resp.KindBulk && written && (was == "?" || was == string(r.Value.Text)):
	default:
		h.w.Failf("%s: %.60q returns %.60q, the last value was %.60q", h.name, args, r.Raw, was)
	}
}

func (h *hoarder) unclear(args []string, _ time.Duration, late bool) {
	switch {
	case args[0] == "GET":
	case late: // it may replace a later value
		h.name += "'"
		clear(h.values)
	default:
		h.values[args[1]] = "?"
	}
}

func (h *hoarder) refused() {}
