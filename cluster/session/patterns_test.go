package session

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

// TestPatternsReachTheKeysOfAllOwners sorts by keys that the arguments do not name.
func TestPatternsReachTheKeysOfAllOwners(t *testing.T) {
	w := newWorld()
	c := w.connect()
	c.do(lines("RPUSH l 1 2 3 / MSET w_1 3 w_2 1 w_3 2 v_1 one v_2 two v_3 three"))
	for _, tt := range []struct {
		in, want string
		kind     Kind
	}{
		{"SORT l DESC", "*3 $1 3 $1 2 $1 1", Spread},
		{"SORT l BY nosort", "*3 $1 1 $1 2 $1 3", Spread},
		{"SORT l BY w_*", "*3 $1 2 $1 3 $1 1", Hold},
		{"SORT_RO l GET v_* LIMIT 0 1", "*1 $3 one", Hold},
		{"SORT l BY w_* STORE d", ":3", Hold},
		{"MULTI / SORT l BY w_* GET v_* / EXEC", "+OK +QUEUED *1 *3 $3 two $5 three $3 one", Exec},
	} {
		c := w.connect()
		assert.Equal(t, tt.want, words(c.do(lines(tt.in))), tt.in)
		assert.Equal(t, tt.kind, c.kinds[len(c.kinds)-1], tt.in)
	}
}

// TestPatternsNeedAllRights checks that SORT with patterns is refused to a user without the right to read all keys.
func TestPatternsNeedAllRights(t *testing.T) {
	w := newWorld()
	w.connect().do(lines("RPUSH l 1 2 / MSET w_1 2 w_2 1"))
	w.set(t, "limited", "on nopass ~l* ~w* +@all")
	w.set(t, "reader", "on nopass ~l* %R~* +@all")
	const by, get = "-ERR BY option of SORT denied due to insufficient ACL permissions.", "-ERR GET option of SORT denied due to insufficient ACL permissions."
	for _, tt := range []struct{ user, in, want string }{
		{"limited", "SORT l / SORT l BY nosort", "*2 $1 1 $1 2 *2 $1 1 $1 2"},
		{"limited", "SORT l BY w_* / SORT l GET # / SORT_RO l GET w_1 BY w_*", by + " " + get + " " + get},
		{"limited", "SORT l STORE x", words(noKey)},
		{"limited", "SORT l x BY w_*", "-ERR syntax error"},
		{"limited", "MULTI / SORT l BY w_* / EXEC", "+OK +QUEUED *1 " + by},
		{"limited", "EVAL return{redis.pcall('SORT_RO',KEYS[1],'GET','w_*')} 1 l", "*1 -ERR ACL failure in script: No permissions to access a key"},
		{"reader", "SORT l BY w_* STORE l2", ":2"},
	} {
		assert.Equal(t, tt.want, words(w.as(tt.user).do(lines(tt.in))), "%s: %s", tt.user, tt.in)
	}
}

func TestAClusterRefusesPatternsThatLeaveTheSlot(t *testing.T) {
	w := newWorld()
	w.member("foo", "bar")
	const by, get = "-ERR BY option of SORT denied in Cluster mode.", "-ERR GET option of SORT denied in Cluster mode."
	for _, tt := range []struct{ in, want string }{
		{"RPUSH foo 2 1 / SORT foo / SORT foo BY nosort / SORT foo STORE {foo}2", ":2 *2 $1 1 $1 2 *2 $1 2 $1 1 :2"},
		{"SORT foo BY w_* / SORT foo GET v_* / SORT_RO foo BY nosort GET x*", by + " " + get + " " + get},
		{"SORT foo STORE bar", "-" + errCrossSlot},
		{"SORT bar BY w_*", "-MOVED 5061 10.0.0.2:7000"},
		{"MULTI / SORT foo BY w_* / SORT foo / EXEC", "+OK +QUEUED +QUEUED *2 " + by + " *2 $1 1 $1 2"},
		{"GEOADD {foo}g 1 1 a / GEORADIUS {foo}g 1 1 1 km STORE {foo}3 / GEORADIUS {foo}g 1 1 1 km STORE bar", ":1 :1 -" + errCrossSlot},
	} {
		assert.Equal(t, tt.want, words(w.connect().do(lines(tt.in))), tt.in)
	}
}
