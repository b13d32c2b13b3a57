package session

import (
	"bytes"
	"strconv"
	"strings"

	"duva/cache"
	"duva/resp"
)

// CLUSTER FLUSHSLOT and CLUSTERSCAN refer to a slot instead of a key. The session treats each as a divided
// (scatter-gather) command whose only part goes to that slot's shard. That part waits for a leader and is forwarded
// like any other.

// routeFlushSlot routes CLUSTER FLUSHSLOT. Its results are the same as for route.
func (s *Session) routeFlushSlot(to *Routes, args [][]byte) (text string, waits bool) {
	slot, ok := cache.ParseSlot(args[2])
	switch {
	case !to.Member:
		return errNoMember, false
	case !ok:
		return "", false // newSlotFlush reports the error
	}
	return s.route(to, slot, true)
}

// dividesForSlot reports whether the session divides CLUSTER FLUSHSLOT or CLUSTERSCAN. Any node can answer the first
// CLUSTERSCAN call, because cursor 0 has no slot.
func (s *Session) dividesForSlot(to *Routes, cmd *cache.Command, args [][]byte, text string) bool {
	begins := cmd == s.shared.clusterScan && string(args[1]) == "0"
	return to.Member && (text == "" || s.forwards(text) || begins && strings.HasPrefix(text, "MOVED "))
}

// newSlotFlush returns the plan for CLUSTER FLUSHSLOT slot [ASYNC|SYNC], or an error reply.
func newSlotFlush(layout *cache.Layout, args [][]byte) (_ scatterPlan, errText string) {
	slot, ok := cache.ParseSlot(args[2])
	switch {
	case len(args) > 4:
		return nil, "ERR unknown subcommand or wrong number of arguments for '" + string(args[1]) +
			"'. Try CLUSTER HELP."
	case !ok:
		return nil, cache.ErrSlot
	case !cache.AllowsFlush(args[2:]):
		return nil, cache.ErrSyntax
	}
	return &slotFlush{layout: layout, slot: slot}, ""
}

// slotFlush is the plan for CLUSTER FLUSHSLOT.
type slotFlush struct {
	layout *cache.Layout
	slot   int
	done   bool
}

func (f *slotFlush) next() ([][]byte, string) {
	if f.done {
		return nil, ""
	}
	return append(clearShard(f.layout.Shard(f.slot), AllDatabases), []byte("slot"), number(f.slot)), ""
}

func (f *slotFlush) add(resp.Value)      { f.done = true }
func (f *slotFlush) join(to *resp.Reply) { to.OK() }

// slotScanPlan is the plan for CLUSTERSCAN. Cursors use Valkey's format, so that clients can route them like keys:
//
//	0-{tag}-position
//
// The tag hashes to a slot of the shard in which the scan continues. The position is a shardscan cursor (see
// cache.Parts).
type slotScanPlan struct {
	layout   *cache.Layout
	onlySlot int      // value of the SLOT option, or noSlot
	options  [][]byte // all options except SLOT

	slot     int // the cursor's slot, or noSlot when the scan is complete
	position []byte
	pending  bool // the part has yet to run; cursor 0 needs no part
	keys     []resp.Value
}

// newSlotScanPlan returns the plan for CLUSTERSCAN cursor [MATCH pattern] [COUNT count] [TYPE type] [SLOT slot], or an
// error reply.
func newSlotScanPlan(layout *cache.Layout, args [][]byte) (_ scatterPlan, errText string) {
	s := &slotScanPlan{layout: layout, onlySlot: noSlot}
	if errText = s.parseOptions(args[2:]); errText != "" {
		return nil, errText
	}
	if string(args[1]) == "0" {
		s.slot = max(0, s.onlySlot)
		s.position = strconv.AppendUint(nil, layout.CursorOf(layout.Shard(s.slot)), 10)
		return s, ""
	}
	_, position, found := bytes.Cut(args[1], []byte("}-"))
	if _, err := strconv.ParseUint(string(position), 10, 64); err != nil || !found ||
		!bytes.Contains(args[1], []byte("-{")) {
		return nil, "ERR Invalid cursor"
	}
	s.slot, s.position, s.pending = layout.Slot(args[1]), position, true
	if s.onlySlot != noSlot && s.onlySlot != s.slot {
		return nil, "ERR Cursor slot mismatch with SLOT argument"
	}
	return s, ""
}

func (s *slotScanPlan) parseOptions(args [][]byte) (errText string) {
	for ; len(args) >= 2; args = args[2:] {
		switch {
		case cache.Is(args[0], "slot") && s.onlySlot != noSlot:
			return "ERR SLOT option can only be specified once"
		case cache.Is(args[0], "slot"):
			slot, ok := cache.ParseSlot(args[1])
			if !ok {
				return cache.ErrSlot
			}
			s.onlySlot = slot
			continue
		case cache.Is(args[0], "count"):
			if count, ok := cache.ParseInt(args[1]); !ok {
				return cache.ErrNotInteger
			} else if count < 1 {
				return cache.ErrSyntax
			}
		case !cache.Is(args[0], "match") && !cache.Is(args[0], "type"):
			return cache.ErrSyntax
		}
		s.options = append(s.options, args[0], args[1])
	}
	if len(args) > 0 {
		return cache.ErrSyntax
	}
	return ""
}

func (s *slotScanPlan) next() ([][]byte, string) {
	shard := number(s.layout.Shard(max(0, s.slot)))
	switch {
	case !s.pending:
		return nil, ""
	case s.onlySlot != noSlot:
		return append([][]byte{[]byte("slotscan"), shard, number(s.onlySlot), s.position}, s.options...), ""
	}
	return append([][]byte{[]byte("shardscan"), shard, s.position}, s.options...), ""
}

func (s *slotScanPlan) add(reply resp.Value) {
	s.position, s.keys, s.pending = reply.List[0].Text, reply.List[1].List, false
	switch shard := s.layout.ShardOfCursor(s.position); {
	case string(s.position) == "0", s.onlySlot != noSlot && shard != s.layout.Shard(s.onlySlot):
		s.slot = noSlot
	case s.onlySlot == noSlot:
		s.slot = s.layout.FirstSlot(shard)
	}
}

func (s *slotScanPlan) join(to *resp.Reply) {
	to.Array(2)
	if s.slot == noSlot {
		to.BulkString("0")
	} else {
		to.BulkString("0-" + s.layout.TagFor(s.slot) + "-" + string(s.position))
	}
	to.Array(len(s.keys))
	for _, key := range s.keys {
		to.Bulk(key.Text)
	}
}
