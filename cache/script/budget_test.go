package script

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cache"
	"duva/cache/script/lua"
	"duva/resp"
)

// price returns the part of the budget that a script takes in an entry of a level, in the unit of lua.Step.
func (s *server) price(t *testing.T, level uint8, text string) int64 {
	s.eval(2, "redis.call('DEL', KEYS[1])", "1", "{a}d")
	s.level = level
	assert.Equal(t, "$-1\r\n", s.eval(2, text, "1", "{a}d"), text)
	return limits.Steps*lua.Step - (*s.space.Attachment(new(cache.Call))).(*Engine).state.Left()
}

// calls returns a script with some commands, as slowCommands has them.
func calls(commands string) (text string) {
	for command := range strings.SplitSeq(commands, "; ") {
		text += "redis.call('" + strings.ReplaceAll(command, " ", "', '") + "') "
	}
	return text
}

// The prices of level 11 are those of the release with that level.
func TestLevel12LowersThePricesThatWereTooHigh(t *testing.T) { // scripts:L4
	s := newLarge(t, 3000)
	*s.space.Attachment(new(cache.Call)) = NewEngine(s.store, false)
	s.store.Logged.Store(false)
	s.store.Server = func(_ [][]byte, out *resp.Reply) bool { out.OK(); return true }
	for _, tt := range []struct {
		text    string
		level11 int64
		factor  int64 // by which the price falls at least
	}{
		{calls("SINTERCARD 2 {a}set {a}odd LIMIT 1"), 1558997, 300},
		{calls("ZINTERCARD 2 {a}zset {a}odd LIMIT 1"), 3088258, 300},
		{calls("SINTER {a}numbers" + strings.Repeat(" {a}set", 40)), 10361130, 20},
		{calls("ZDIFFSTORE {a}d 41 {a}zset" + strings.Repeat(" {a}set", 40)), 63302761, 20},
		{calls("PFCOUNT {a}few"), 80205, 50},
		{calls("PFCOUNT" + strings.Repeat(" {a}sketch", 30)), 2402453, 20},
		{calls("PFMERGE {a}d" + strings.Repeat(" {a}sketch", 30)), 2482521, 20},
		{calls("SORT {a}list BY nosort LIMIT 0 10 GET {a}key*"), 3832457, 300},
		{calls("SORT {a}list LIMIT 0 10" + strings.Repeat(" GET {a}key*", 10)), 11132297, 20},
		{calls("BITOP AND {a}d {a}text {a}zeros"), 900411, 7},
		{calls("COPY {a}hash {a}set"), 259035, 300},
		{calls("RENAMENX {a}hash {b}0"), 259259, 300},
		{calls("RENAME {a}text {b}d; RENAME {b}d {a}text"), 300498, 10},
		{calls("SUNIONSTORE {a}d {a}set {a}odd"), 1559051, 1},
		{calls("INFO"), 400132, 20},
		{"redis.call('LPOS', '{a}list', redis.call('GET', '{a}text'))", 56568437, 100},
		{"redis.call('SET', KEYS[1], redis.call('GET', '{a}text'))", 300433, 2},
		{"redis.log(redis.LOG_DEBUG, ('x'):rep(1000))", 65386, 6},
	} {
		assert.Equal(t, tt.level11, s.price(t, 11, tt.text), tt.text)
		assert.Less(t, s.price(t, 12, tt.text)*tt.factor, tt.level11, tt.text)
	}
}

func TestLevel12RaisesNoPrice(t *testing.T) { // scripts:L4
	s := newLarge(t, 1000)
	s.eval(2, calls("SADD {a}one 1; SADD {a}two 1 2; RPUSH {a}short 1")+
		"for i = 1, 1500 do redis.call('PFADD', '{a}sparse', i) end", "1", "{a}")
	tiny := []string{
		"SINTERCARD 1 {a}one", "SINTERCARD 1 {a}two", "SINTER {a}two {a}two", "ZDIFF 1 {a}two",
		"PFMERGE {a}sparse", "PFCOUNT {a}sparse", "SORT {a}short BY {a}key* GET {a}key*", "SORT {a}short BY nosort",
	}
	for _, list := range [][]string{slowCommands, quickCommands, tiny} {
		for _, commands := range list {
			assert.LessOrEqual(t, s.price(t, 12, calls(commands)), s.price(t, 11, calls(commands)), commands)
		}
	}
}

// Its clock, and the estimates of its time and its memory, follow from this work.
func TestTheDiscountLeavesTheWorkOfAScript(t *testing.T) {
	s := newLarge(t, 1000)
	text := calls("SUNIONSTORE {a}d {a}set") + "return os.clock() * 3.2e9"
	s.level = 11
	want := s.eval(2, text, "1", "{a}d")
	s.level = 12
	assert.Equal(t, want, s.eval(2, text, "1", "{a}d"))
	assert.Equal(t, want, s.eval(2, text, "1", "{a}d"), "the discount of one script does not reach the next")
}
