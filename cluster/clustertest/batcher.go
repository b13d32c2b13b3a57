package clustertest

import (
	"bytes"
	"strconv"
	"strings"
	"time"

	"duva/cache"
	"duva/cluster/node/nodetest"
	"duva/resp"
)

// batcher sends pipelines of transactions that the server has to divide into one part per shard. Each transaction reads
// several pairs of keys, and most transactions first append their number to all of those keys. The two keys of a pair
// are in adjacent slots of the same shard, so their values only differ if a part was not atomic. Each value also
// reveals parts that were lost, repeated or reordered.
type batcher struct {
	w        *World
	keys     []string       // consecutive keys form a pair
	outcomes []batchOutcome // indexed by transaction number
	busy     *nodetest.Line // the connection with a pipeline in flight, or nil
	checked  int            // number of replies whose values were checked
}

type batchOutcome uint8

const (
	batchUnclear batchOutcome = iota
	batchAcknowledged
	batchWithoutEffect // refused or read-only
)

func (w *World) newBatcher() *batcher {
	b, layout := &batcher{w: w}, cache.Layout{Spread: cache.NewSpread("spread:*")}
	for slot := 4; slot < cache.MaxShards; slot += cache.MaxShards / 4 {
		b.keys = append(b.keys, layout.TagFor(slot)+"batch", layout.TagFor(slot+1)+"batch")
	}
	w.After(w.upTo(time.Second), b.next)
	return b
}

// next sends a pipeline, unless one is in flight.
func (b *batcher) next() {
	w := b.w
	if w.healing {
		return
	}
	w.rest(min(w.Plan.Think, 200*time.Millisecond), b.next)
	if s := w.anyServer(); s.up && b.busy == nil {
		b.send(s, 1+w.Rand.IntN(3), !w.OneIn(4))
	}
}

// send sends a pipeline of transactions on a new connection.
func (b *batcher) send(to *server, transactions int, writes bool) {
	var request []byte
	commands, first := 0, len(b.outcomes)
	add := func(args ...string) {
		request = resp.AppendCommandString(request, args...)
		commands++
	}
	for number := first; number < first+transactions; number++ {
		add("MULTI")
		b.outcomes = append(b.outcomes, batchWithoutEffect)
		if writes {
			b.outcomes[number] = batchUnclear
			for _, i := range b.w.Rand.Perm(len(b.keys)) {
				add("APPEND", b.keys[i], strconv.Itoa(number)+" ")
			}
		}
		add(append([]string{"MGET"}, b.keys...)...)
		add("EXEC")
	}
	var l *nodetest.Line
	ended := func() {
		if b.busy == l {
			b.busy = nil
		}
	}
	replies, each := 0, commands/transactions
	l = b.w.connect(to, func(r nodetest.Reply) {
		replies++
		if replies%each == 0 {
			b.executed(first+replies/each-1, r.Value)
		}
		if replies == commands {
			l.Close()
			ended()
		}
	}, ended)
	b.busy = l
	l.Send(request)
}

// executed checks the reply to an EXEC.
func (b *batcher) executed(number int, v resp.Value) {
	switch {
	case bytes.HasPrefix(v.Text, []byte("UNKNOWN")):
		b.w.sometimes("batch with an unknown outcome")
		return
	case v.Kind == resp.KindError && !bytes.Contains(v.Text, []byte("CROSSSLOT")):
		b.w.sometimes("batch refused")
		b.outcomes[number] = batchWithoutEffect
		return
	case len(v.List) == 0 || len(v.List[len(v.List)-1].List) != len(b.keys):
		b.w.Failf("batch %d gets %.200s", number, v)
		return
	case b.outcomes[number] == batchUnclear:
		b.outcomes[number] = batchAcknowledged
	}
	values := v.List[len(v.List)-1].List
	for i := 0; i < len(values); i += 2 {
		if why := judgePair(b.outcomes, string(values[i].Text), string(values[i+1].Text)); why != "" {
			b.w.Failf("batch %d reads %s and %s from %q: %s", number, values[i], values[i+1], b.keys[i:i+2], why)
		}
	}
	b.w.sometimes("batch checked")
	b.checked++
}

// judgePair explains how a pair's values contradict the transactions' outcomes, or returns "" if they do not.
func judgePair(outcomes []batchOutcome, one, other string) string {
	if one != other {
		return "a part is not atomic"
	}
	seen, last := make([]bool, len(outcomes)), 0
	for word := range strings.FieldsSeq(one) {
		number, err := strconv.Atoi(word)
		switch {
		case err != nil || number >= len(outcomes) || outcomes[number] == batchWithoutEffect:
			return word + " must have no effect"
		case seen[number]:
			return word + " has run twice"
		case outcomes[number] == batchAcknowledged && number < last:
			return word + " has been overtaken"
		}
		seen[number], last = true, max(last, number)
	}
	for number, outcome := range outcomes {
		if outcome == batchAcknowledged && !seen[number] {
			return strconv.Itoa(number) + " is lost"
		}
	}
	return ""
}

// check sends a final transaction, which must succeed because the cluster is at rest.
func (b *batcher) check() {
	idle := func() bool { return b.busy == nil }
	b.w.Await("the end of a batch", restWithin, idle)
	before := b.checked
	b.send(b.w.leader(0), 1, false)
	if b.w.Await("the last batch", restWithin, idle) && b.checked == before {
		b.w.Failf("a cluster at rest refuses a batch")
	}
}
