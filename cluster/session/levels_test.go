package session

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cache"
	"duva/cluster/internal/level"
)

func TestAnOlderLeaderGetsForwardedCommandsOneByOne(t *testing.T) {
	for at, want := range map[int]int{level.Pipelines - 1: 1, level.Pipelines: 2} {
		w := newWorld()
		w.member("hello", "foo bar").Level = at
		c := w.connect()
		c.Forward()
		w.shared.OrderByShard(true)
		c.begin("GET foo / GET bar")
		assert.Equal(t, want, c.round.Calls(), "level %d", at)
	}
}

func TestATransactionTakesASearchOnlyIfEachLeaderCanRunIt(t *testing.T) {
	w := newWorld()
	w.shared.mode, w.shared.Search = replicated, func(*cache.Space, *cache.Call, string) {}
	for at, want := range map[int]string{level.Ranking - 1: errNoMulti, level.Ranking: ""} {
		got := w.connect().refusesSearch(&Routes{Member: true, Level: at}, &cache.Command{Group: searchGroup})
		assert.Equal(t, want, got, "level %d", at)
	}
}

func TestAnOlderLeaderGetsNoChainedTransactionAndNoPartWithBraces(t *testing.T) {
	for at, want := range map[int]bool{level.Spread: false, level.ChainedTxns: true} {
		w := newWorldWithList(t, Route{Address: "10.0.0.2:7000"}, at)
		w.begin("MULTI / INCR job / EXEC / PING")
		assert.Equal(t, want, w.round.forwardsTxns(), "level %d", at)
		sh, args := w.world.shared, argsOf("DEL", "a{x}")
		assert.Equal(t, want, sh.divisible(sh.Table.Find(args), args), "level %d", at)
		assert.NotNil(t, sh.parseTxnPart(0, argsOf("2", "DEL", "a{x}")), "the sender may know a higher level")
	}
}
