package clustertest

import (
	"strconv"
	"time"

	"duva/cluster/node/nodetest"
	"duva/resp"
)

// banker is a client workload for a replicated server. It uses transactions and scripts to transfer amounts between
// accounts that span many slots and two databases, and increments its own transfer count in the same atomic step. The
// accounts must always sum to 0, and the count reveals a transfer that is lost or applied twice.
type banker struct {
	w      *World
	name   string
	behind [][]string // further commands to run in a transaction with the current one

	count  int64 // as of the last reply
	doubts int64 // transfers with an unknown outcome that count does not include
}

const (
	accounts = 6 // odd-numbered accounts are in database 1

	// Neither script declares its keys.
	transferText = `
redis.call('SELECT', ARGV[2] % 2) redis.call('DECRBY', 'account' .. ARGV[2], ARGV[4])
redis.call('SELECT', ARGV[3] % 2) redis.call('INCRBY', 'account' .. ARGV[3], ARGV[4])
redis.call('SELECT', 0) return redis.call('INCR', ARGV[1])`
	sumText = `
local sum = 0
for i = 0, ARGV[1] - 1 do redis.call('SELECT', i % 2) sum = sum + (redis.call('GET', 'account' .. i) or 0) end
return sum`
)

func (b *banker) next() []string {
	r := b.w.Rand
	from, to, amount := r.IntN(accounts), r.IntN(accounts), strconv.Itoa(r.IntN(100))
	b.behind = nil
	switch r.IntN(4) {
	case 0:
		return []string{"EVAL_RO", sumText, "0", strconv.Itoa(accounts)}
	case 1:
		return []string{"INCRBY", b.name, "0"}
	case 2:
		return []string{"EVAL", transferText, "0", b.name, strconv.Itoa(from), strconv.Itoa(to), amount}
	}
	b.behind = [][]string{
		{"SELECT", strconv.Itoa(from % 2)}, {"DECRBY", "account" + strconv.Itoa(from), amount},
		{"SELECT", strconv.Itoa(to % 2)}, {"INCRBY", "account" + strconv.Itoa(to), amount}, {"SELECT", "0"},
	}
	return []string{"INCR", b.name}
}

func (b *banker) replied(args []string, r nodetest.Reply) {
	minCount := b.count + 1
	switch {
	case r.Kind != resp.KindInt || args[0] == "EVAL_RO" && r.Int != 0:
		b.w.Failf("%s: %.20q returns %.100q", b.name, args, r.Raw)
		return
	case args[0] == "EVAL_RO":
		return
	case args[0] == "INCRBY":
		minCount--
	}
	if r.Int < minCount || r.Int > minCount+b.doubts {
		b.w.Failf("%s counts %d transfers, want %d and up to %d unclear ones", b.name, r.Int, minCount, b.doubts)
	}
	b.w.sometimes("transfer counted")
	b.count, b.doubts = r.Int, b.doubts-(r.Int-minCount)
}

func (b *banker) unclear(args []string, _ time.Duration, _ bool) {
	if args[0] == "EVAL" || args[0] == "INCR" {
		b.doubts++
	}
}

func (b *banker) refused() {}
