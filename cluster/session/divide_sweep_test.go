package session

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cache"
	"duva/cache/script"
	"duva/cluster/level"
)

func TestSweepsAndTaggedPatternsFollowSpreadKeys(t *testing.T) {
	const sweep = "EVAL return(redis.call('del',unpack(redis.call('keys',ARGV[1])))) 0 "
	layout := (&cache.Layout{Shards: 8, Owners: 1, Databases: 16, Spread: cache.NewSpread("c:*")}).Fork()
	shared, space := NewShared(layout, "7.2.4", testCatalog()), cache.NewKeyspace(*layout).All()
	*space.Attachment(new(cache.Call)) = script.NewEngine(shared.Scripts, true)
	shared.ForwardCommands(true)
	w := &splitWorld{client: (&world{layout, shared, space, NewRound(layout, Sizes{})}).connect(), t: t}
	w.route(Route{Led: true, Held: true})
	for _, tt := range []struct{ in, want string }{
		{"MSET c:1 1 c:2 1 c:3 1 c:4 1 / " + sweep + "c:*", "+OK :4"},
		{"MSET q:1 1 q:2 1 q:{c:1} 1 q:{c:2} 1 / " + sweep + "q:*", "+OK :4"},
		{"MSET {q}1 1 {c:1}1 1 {c:1}2 1 / " + sweep + "{q}* / " + sweep + "{c:1}* / DBSIZE", "+OK :1 :2 :0"},
		{"RPUSH ids 1 / SET {q}1 x / SORT ids GET {q}*", ":1 +OK *1 $1 x"},
		{"SORT ids GET {c:1}*", "-" + cache.ErrorOfPatterns("GET")},
		{"SORT ids GET q:*", "-" + cache.ErrorOfPatterns("GET")}, // an element may be {c:1}
	} {
		assert.Equal(t, tt.want, w.pipe(tt.in), tt.in)
	}
}

func TestASweepFailsAtANodeThatHasLeftItsCluster(t *testing.T) {
	for _, at := range []int{0, level.Newest} {
		w := newSweepWorld(t)
		routes := w.route(Route{})
		routes.Level = at
		routes.Member = false
		reply := w.value("EVAL", "for _, k in ipairs(redis.call('keys', 'c:*')) do redis.call('del', k) end", "0")
		assert.Equal(t, errNoMember, reply.Err(), "level %d", at)
	}
}
