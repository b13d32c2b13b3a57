//go:build interop

package cache

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"duva/persist/rdb"
)

// lockstep runs each command in redis-server, and then here with the time that it had there. So all replies must be equal byte for byte.
type lockstep struct {
	randomly
	t     *testing.T
	redis *redisServer
	ours  *testClient
	past  []string
	ids   []string // of recent replies
}

// reload makes redis-server load a stream anew. That orders the pending entries of one millisecond by their ids, as they always are here.
const reload = `for _, k in ipairs(KEYS) do local d = redis.call('DUMP', k) if d then redis.call('RESTORE', k, 0, d, 'REPLACE') end end`

func (l *lockstep) do(args ...string) (reply string) {
	var batch [][]string
	if at := slices.Index(args, "STREAMS"); at > 0 && slices.Contains(args, "CLAIM") {
		keys := args[at+1:][:(len(args)-at-1)/2]
		batch = append(batch, append([]string{"EVAL", reload, strconv.Itoa(len(keys))}, keys...))
	}
	replies := l.redis.pipeline(append(batch, []string{"MULTI"}, []string{"TIME"}, args, []string{"EXEC"}))
	want := replies[len(replies)-2] // the command may be refused
	if want == "+QUEUED\r\n" {
		lines := strings.SplitN(replies[len(replies)-1], "\r\n", 7)
		seconds, _ := strconv.ParseInt(lines[3], 10, 64)
		micros, _ := strconv.ParseInt(lines[5], 10, 64)
		l.ours.now, want = seconds*1000+micros/1000, lines[6]
	}
	got := l.ours.do(args...)
	l.past = append(l.past, fmt.Sprintf("%.200q -> %.200q", args, want))
	// redis-server returns one of two errors if the last sequence number is the greatest, depending on an earlier error.
	if got != want && !(strings.Contains(want, "Elements are too large") && strings.Contains(got, "equal or smaller")) {
		at := 0
		for at < min(len(got), len(want)) && got[at] == want[at] {
			at++
		}
		at = max(0, at-100)
		l.t.Fatalf("%.300q, from byte %d on\n got %.400q\nwant %.400q\nbefore:\n%s", args, at, got[at:], want[at:], strings.Join(l.past[max(0, len(l.past)-12):], "\n"))
	}
	if args[0] == "XADD" && want[0] == '$' && want[1] != '-' {
		l.ids = append(l.ids[max(0, len(l.ids)-40):], bulkOf(want))
	}
	return want
}

func (l *lockstep) recentID() string {
	if len(l.ids) == 0 || l.IntN(20) == 0 {
		return l.streamID()
	}
	return l.ids[l.IntN(len(l.ids))]
}

// exchange checks that redis-server loads our payloads. With swaps set, each server goes on with the value of the other one.
func (l *lockstep) exchange(key string, swaps bool) {
	if l.do("EXISTS", key) == ":0\r\n" {
		return
	}
	require.Equal(l.t, "+OK\r\n", l.redis.do("RESTORE", "ours", "0", bulkOf(l.ours.do("DUMP", key)), "REPLACE"))
	if !swaps {
		return
	}
	k := l.ours.keys.layout.Key([]byte(key))
	ours, theirs := l.ours.all.locate(0, &k).payload(&rdb.Encoder{ActiveTimes: true}), bulkOf(l.redis.do("DUMP", key))
	require.Equal(l.t, "+OK\r\n", l.redis.do("RESTORE", key, "0", string(ours), "REPLACE"))
	require.Equal(l.t, "+OK\r\n", l.ours.do("RESTORE", key, "0", theirs, "REPLACE"))
	l.do("XINFO", "STREAM", key, "FULL", "COUNT", "0")
}

func TestStreamsAgreeWithRedisAtEqualTimes(t *testing.T) {
	for i, name := range []string{"groups", "small nodes", "producers"} {
		t.Run(name, func(t *testing.T) {
			l := lockstep{t: t, randomly: randomly{rand.New(rand.NewPCG(*interopSeed, uint64(i)))}, redis: startRedis(t), ours: newTestClient(t)}
			key := func() string { return "key:" + strconv.Itoa(l.IntN(2)) }
			command := func(string) []string { return l.timedStreamCommand(key, l.recentID) }
			switch name {
			case "small nodes":
				l.redis.do("CONFIG", "SET", "stream-node-max-entries", "4")
				l.ours.all.SetStreamSettings(StreamSettingsOf(4, 100, 100))
			case "producers":
				l.redis.do("CONFIG", "SET", "stream-idmp-duration", "5000", "stream-idmp-maxsize", "6")
				l.ours.all.SetStreamSettings(StreamSettingsOf(100, 5000, 6))
				command = func(k string) []string { return l.producerCommand(k, l.recentID, k == "key:0") }
			}
			for n := range *interopCommands / 5 {
				if n%500 == 0 {
					l.ours.proto = int8(2 + n/500%2)
					l.redis.do("HELLO", strconv.Itoa(int(l.ours.proto)))
				}
				k := key()
				args := command(k)
				if args[0] == "DEL" && l.IntN(5) > 0 { // streams should grow
					continue
				}
				if l.IntN(100) == 0 {
					args = args[:1+l.IntN(len(args))]
				}
				l.do(args...)
				if l.IntN(10) == 0 && name != "producers" && len(args) > 1 {
					l.do("XINFO", "STREAM", k, "FULL", "COUNT", "0")
				}
				if l.IntN(100) == 0 {
					l.exchange(k, k != "key:0") // the servers give different names to the messages of IDMPAUTO
				}
			}
		})
	}
}
