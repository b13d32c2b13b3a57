package clustertest

import (
	"strconv"
	"time"

	"duva/cluster/node/nodetest"
	"duva/resp"
)

// banker is the script of a client of a replicated server. It moves amounts between accounts in many slots and in two databases, by
// transactions and by scripts, and counts its transfers in the same step. So the accounts must always add up to 0, and its count shows a
// transfer that is lost or takes effect twice.
type banker struct {
	w      *World
	name   string
	behind [][]string // of the present command: see form

	count  int64 // as of the last reply
	doubts int64 // transfers whose outcome is not known, and that the count does not show
}

const (
	accounts = 6 // the odd ones are in database 1

	// No script declares a key.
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
	least := b.count + 1
	switch {
	case r.Kind != resp.KindInt || args[0] == "EVAL_RO" && r.Int != 0:
		b.w.Failf("%s: %.20q returns %.100q", b.name, args, r.Raw)
		return
	case args[0] == "EVAL_RO":
		return
	case args[0] == "INCRBY":
		least--
	}
	if r.Int < least || r.Int > least+b.doubts {
		b.w.Failf("%s counts %d transfers, want %d and up to %d unclear ones", b.name, r.Int, least, b.doubts)
	}
	b.w.sometimes("transfer counted")
	b.count, b.doubts = r.Int, b.doubts-(r.Int-least)
}

func (b *banker) unclear(args []string, _ time.Duration, _ bool) {
	if args[0] == "EVAL" || args[0] == "INCR" {
		b.doubts++
	}
}

func (b *banker) refused() {}
