package cache

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"
)

// score returns a number, or seldom another text.
func (r randomly) score() string {
	switch r.IntN(30) {
	case 0:
		return []string{"inf", "-inf", "+inf", "Infinity", "-0", "1e3", "0x10", "0x1.8p1", "1e300", "-1e300", "1e-310", "3.14159", "0.1"}[r.IntN(13)]
	case 1:
		return []string{"", "x", "nan", "1e400", "1e-400", " 1", "1 ", "1_0", "0x", "(1", "--1", ".", "1e", "0e-500", "1\x002"}[r.IntN(15)]
	case 2, 3, 4, 5:
		return strconv.FormatFloat(float64(r.IntN(100)-50)/4, 'g', -1, 64)
	}
	return strconv.Itoa(r.IntN(20) - 5)
}

// scoreBound returns the end of a range of scores.
func (r randomly) scoreBound() string {
	if r.IntN(4) == 0 {
		return "(" + r.score()
	}
	return r.score()
}

// memberBound returns the end of a range of members.
func (r randomly) memberBound() string {
	switch r.IntN(8) {
	case 0:
		return "-"
	case 1:
		return "+"
	case 2:
		return []string{"", "a", "(", "[", "-x", "1", "+\x00"}[r.IntN(7)]
	}
	return []string{"[", "("}[r.IntN(2)] + r.member()
}

func (r randomly) member() string {
	if r.IntN(30) == 0 {
		return r.element()
	}
	return "m" + strconv.Itoa(r.IntN(60))
}

func (r randomly) sortedSetCommand(key func() string) []string {
	members := func(args ...string) []string {
		for range 1 + r.IntN(3) {
			args = append(args, r.member())
		}
		return args
	}
	switch r.IntN(30) {
	case 0, 1, 2, 3, 4, 5, 6:
		return r.scoredMembers(key())
	case 7, 8:
		return []string{"ZINCRBY", key(), r.score(), r.member()}
	case 9:
		return members("ZREM", key())
	case 10:
		args := []string{[]string{"ZSCORE", "ZRANK", "ZREVRANK"}[r.IntN(3)], key(), r.member()}
		return append(args, [][]string{nil, {"WITHSCORE"}, {"withscore"}, {"x"}, {"WITHSCORE", "x"}}[r.IntN(2+r.IntN(4))]...)
	case 11:
		return members("ZMSCORE", key())
	case 12:
		return []string{"ZCARD", key()}
	case 13:
		return []string{[]string{"ZPOPMIN", "ZPOPMAX"}[r.IntN(2)], key()}
	case 14:
		return []string{[]string{"ZPOPMIN", "ZPOPMAX"}[r.IntN(2)], key(), r.count()}
	case 15:
		args := append(r.keys(key, "ZMPOP"), []string{"MIN", "MAX", "max", "x"}[r.IntN(4)])
		if r.IntN(2) == 0 {
			args = append(args, "COUNT", r.count())
		}
		return args
	case 16:
		return append(r.picks("ZRANDMEMBER", key()), []string{"WITHSCORES", "withscores", "foo"}[:r.IntN(4)]...)
	case 17:
		return r.scan("ZSCAN", key())
	case 18, 19, 20, 21, 22, 23:
		return r.rangeCommand(key)
	case 24, 25:
		return r.lexCommand()
	case 26:
		args := []string{"SADD", "plain:" + strconv.Itoa(r.IntN(2)), strconv.Itoa(r.IntN(50))}
		if r.IntN(3) == 0 {
			args = append(args, r.member(), r.member())
		}
		return args
	}
	return r.joinCommand(key)
}

// scoredMembers returns a ZADD.
func (r randomly) scoredMembers(key string) []string {
	args := []string{"ZADD", key}
	for range r.IntN(8) / 5 * (1 + r.IntN(2)) {
		args = append(args, []string{"NX", "XX", "GT", "LT", "CH", "ch", "INCR"}[r.IntN(7)])
	}
	n := 1 + r.IntN(3)
	if r.IntN(40) == 0 {
		n = 200
	}
	for i := range n {
		if n == 200 {
			args = append(args, strconv.Itoa(r.IntN(30)), "many:"+strconv.Itoa(i*r.IntN(3)))
		} else {
			args = append(args, r.score(), r.member())
		}
	}
	return args
}

// rangeCommand returns a command for a range of ranks or scores.
func (r randomly) rangeCommand(key func() string) []string {
	rank := func() string {
		if r.IntN(30) == 0 {
			return r.number()
		}
		return strconv.Itoa(r.IntN(40) - 20)
	}
	options := func(args []string, from ...string) []string {
		for _, o := range from {
			switch {
			case r.IntN(3) != 0:
			case o == "LIMIT":
				args = append(args, o, rank(), rank())
			default:
				args = append(args, o)
			}
		}
		return args
	}
	switch r.IntN(11) {
	case 0:
		return options([]string{"ZRANGE", key(), rank(), rank()}, "REV", "WITHSCORES")
	case 1:
		return options([]string{"ZRANGE", key(), r.scoreBound(), r.scoreBound(), "BYSCORE"}, "REV", "WITHSCORES", "LIMIT")
	case 2:
		return options([]string{"ZRANGE", key(), r.scoreBound(), rank()}, "BYSCORE", "BYLEX", "REV", "REV", "WITHSCORES", "LIMIT", "x")
	case 3:
		return options([]string{"ZRANGESTORE", key(), key(), rank(), rank()}, "REV", "WITHSCORES")
	case 4:
		return options([]string{"ZRANGESTORE", key(), key(), r.scoreBound(), r.scoreBound(), "BYSCORE"}, "REV", "LIMIT")
	case 5:
		return options([]string{"ZREVRANGE", key(), rank(), rank()}, "WITHSCORES", "REV", "LIMIT")
	case 6:
		return options([]string{"ZRANGEBYSCORE", key(), r.scoreBound(), r.scoreBound()}, "WITHSCORES", "LIMIT", "REV")
	case 7:
		return options([]string{"ZREVRANGEBYSCORE", key(), r.scoreBound(), r.scoreBound()}, "WITHSCORES", "LIMIT", "BYLEX")
	case 8:
		return []string{"ZCOUNT", key(), r.scoreBound(), r.scoreBound()}
	case 9:
		return []string{"ZREMRANGEBYRANK", key(), rank(), rank()}
	}
	return []string{"ZREMRANGEBYSCORE", key(), r.scoreBound(), r.scoreBound()}
}

// lexCommand returns a command for a sorted set whose members have equal scores.
func (r randomly) lexCommand() []string {
	key := "lex:" + strconv.Itoa(r.IntN(2))
	limit := func(args ...string) []string {
		if r.IntN(3) == 0 {
			args = append(args, "LIMIT", strconv.Itoa(r.IntN(10)-1), strconv.Itoa(r.IntN(10)-1))
		}
		return args
	}
	switch r.IntN(10) {
	case 0, 1, 2, 3:
		args := []string{"ZADD", key}
		for range 1 + r.IntN(r.IntN(100)+1) {
			args = append(args, "7", r.member()+strconv.Itoa(r.IntN(9)))
		}
		return args
	case 4:
		return []string{"ZLEXCOUNT", key, r.memberBound(), r.memberBound()}
	case 5:
		if r.IntN(8) == 0 {
			return []string{"ZREMRANGEBYLEX", key, r.memberBound(), r.memberBound()}
		}
		return limit("ZRANGEBYLEX", key, r.memberBound(), r.memberBound())
	case 6:
		return limit("ZREVRANGEBYLEX", key, r.memberBound(), r.memberBound())
	case 7:
		return limit("ZRANGESTORE", "copy:"+strconv.Itoa(r.IntN(2)), key, r.memberBound(), r.memberBound(), "BYLEX")
	case 8:
		return limit("ZRANGE", key, r.memberBound(), r.memberBound(), "BYLEX", "REV")
	}
	return limit("ZRANGE", key, r.memberBound(), r.memberBound(), "BYLEX")
}

// keys appends some names of keys, after their number.
func (r randomly) keys(key func() string, args ...string) []string {
	n := 1 + r.IntN(3)
	if r.IntN(40) == 0 {
		args = append(args, r.count())
	} else {
		args = append(args, strconv.Itoa(n))
	}
	for range n {
		if r.IntN(5) == 0 {
			args = append(args, "plain:"+strconv.Itoa(r.IntN(2)))
		} else {
			args = append(args, key())
		}
	}
	return args
}

// joinCommand returns a union, an intersection or a difference.
func (r randomly) joinCommand(key func() string) []string {
	name := []string{"ZUNION", "ZINTER", "ZDIFF"}[r.IntN(3)]
	var args []string
	switch r.IntN(7) {
	case 0, 1, 2:
		args = r.keys(key, name+"STORE", key())
	case 3:
		args = r.keys(key, "ZINTERCARD")
		if r.IntN(2) == 0 {
			args = append(args, "LIMIT", r.count())
		}
		return args
	default:
		args = r.keys(key, name)
	}
	if r.IntN(3) == 0 && name != "ZDIFF" || r.IntN(50) == 0 {
		n := len(args) - 2
		if args[0] != name {
			n--
		}
		args = append(args, "WEIGHTS")
		for range n {
			args = append(args, []string{"1", "2", "-1", "0.5", "0", "inf", "x"}[r.IntN(r.IntN(7)+1)])
		}
	}
	if r.IntN(3) == 0 && name != "ZDIFF" || r.IntN(50) == 0 {
		args = append(args, "AGGREGATE", []string{"SUM", "COUNT", "min", "MAX", "x"}[r.IntN(r.IntN(4)+2)])
	}
	if r.IntN(3) == 0 {
		args = append(args, "WITHSCORES")
	}
	return args
}

// This test can only fail on processors for which Go fuses a multiplication and an addition, such as ARM.
func TestAWeightedScoreIsRoundedBeforeItIsAdded(t *testing.T) {
	tc := newTestClient(t)
	tc.do("ZADD", "a", "-0.30000000000000004", "m")
	tc.do("ZADD", "b", "0.1", "m")
	tc.do("ZINTERSTORE", "sum", "2", "a", "b", "WEIGHTS", "1", "3")
	assert.Equal(t, "$1\r\n0\r\n", tc.do("ZSCORE", "sum", "m"))
}
