package clustertest

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"duva/cluster/node/nodetest"
	"duva/resp"
)

// packer is the script of a client that fills and empties lists, hashes, sets and sorted sets. Some fields of its hashes expire. It
// does not check the elements. But in the end all replicas must have the same ones in the same order, whether they have run the commands,
// read their log, or installed a snapshot.
type packer struct {
	w    *World
	name string
}

func (p *packer) next() []string {
	r := p.w.Rand
	number := func() string { return strconv.Itoa(r.IntN(400)) }
	elements := func(width int, args ...string) []string {
		n := 1 + r.IntN(4)
		if r.IntN(12) == 0 {
			n = 200 // the container becomes large
		}
		for i := range n * width {
			if i%width == 0 && width == 2 || r.IntN(3) > 0 {
				args = append(args, number())
			} else {
				args = append(args, "element "+number())
			}
		}
		return args
	}
	kind := r.IntN(4)
	key := p.name + ":" + strconv.Itoa(kind) + ":" + strconv.Itoa(r.IntN(3))
	if r.IntN(40) == 0 {
		return []string{"DEL", key}
	}
	draw := r.IntN(5)
	switch kind {
	case 0:
		if p.w.scriptsWrite() && p.w.OneIn(4) {
			return []string{"EVAL", packText, "1", key, strconv.Itoa(r.IntN(8))}
		}
		return [][]string{elements(1, "LPUSH", key), elements(1, "RPUSH", key), {"RPOP", key, number()}, {"LREM", key, "0", number()}, {"LMOVE", key, key, "LEFT", "RIGHT"}}[draw]
	case 1:
		if !strings.HasSuffix(key, ":0") && r.IntN(2) == 0 {
			return p.expireFields(key, elements(2), draw)
		}
		return [][]string{elements(2, "HSET", key), elements(2, "HSET", key), elements(1, "HDEL", key), {"HINCRBY", key, "n", "7"}, {"HGETALL", key}}[draw]
	case 2:
		return [][]string{elements(1, "SADD", key), elements(1, "SADD", key), elements(1, "SREM", key), {"SPOP", key}, {"SPOP", key, number()}}[draw]
	}
	return [][]string{elements(2, "ZADD", key), elements(2, "ZADD", key), {"ZINCRBY", key, "1.5", number()}, {"ZPOPMIN", key, number()}, {"ZREMRANGEBYRANK", key, "5", "9"}}[draw]
}

// expireFields returns a command for the deadlines of some fields. pairs has the fields with values.
func (p *packer) expireFields(key string, pairs []string, draw int) []string {
	lifetime := strconv.Itoa(p.w.Rand.IntN(2000))
	if draw == 0 {
		return append([]string{"HSETEX", key, "PX", lifetime, "FIELDS", strconv.Itoa(len(pairs) / 2)}, pairs...)
	}
	head := [][]string{1: {"HPEXPIRE", key, lifetime, "LT"}, {"HGETEX", key, "PX", lifetime}, {"HPERSIST", key}, {"HGETDEL", key}}[draw]
	return slices.Concat(head, []string{"FIELDS", strconv.Itoa(len(pairs))}, pairs)
}

func (p *packer) replied(args []string, r nodetest.Reply) {
	p.w.sometimes("container changed")
	early := slices.Contains(args, "FIELDS") && strings.Contains(string(r.Raw), "needs level 4")
	if r.Value.Kind == resp.KindError && !early && !(args[0] == "EVAL" && strings.Contains(string(r.Raw), "half done")) {
		p.w.Failf("%s: the reply to %.100q is %.300q", p.name, strings.Join(args, " "), r.Raw)
	}
}

func (p *packer) unclear([]string, time.Duration, bool) {}

func (p *packer) refused() {}
