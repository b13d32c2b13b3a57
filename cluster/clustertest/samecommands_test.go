package clustertest

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cache"
	"duva/cluster/node"
	"duva/cluster/node/nodetest"
	"duva/cluster/session"
	"duva/cluster/session/trait"
)

// Each command has the same reply and effect after a split as before it, or fails with an error that the manual lists.
func TestEachCommandIsTheSameAfterASplitOrFails(t *testing.T) {
	simtest.Slow(t)
	trials, listed := allTrials(), listedErrors(t)
	plan := threeAsOne
	plan.SyncMax, plan.Segment, plan.Snapshot = 100*time.Microsecond, 256<<10, 16<<20
	o := nodetest.Options{Bare: true, Seeds: 1, Varies: true} // because of ACL GENPASS and MEMORY MALLOC-STATS
	nodetest.Run(t, o, func(t *testing.T, bare *nodetest.World) {
		w := newWorld(bare, plan)
		for _, s := range w.servers {
			s.start()
		}
		w.until(restWithin, w.unrest)
		leader, followers := w.roles()
		before := w.tryAll(t, trials, leader, followers[0])
		w.splitAndSpread(t)
		for _, at := range []*server{w.leaderOf(3), w.leaderOf(2)} { // with the tag a, and without it
			for i, after := range w.tryAll(t, trials, at, w.leaderOf(1)) {
				if fault := trials[i].judge(before[i], after, listed); fault != "" {
					t.Errorf("%v: %s\nbefore: %v\nafter:  %v", trials[i], fault, before[i], after)
				}
			}
		}
	})
}

// listedErrors matches the errors that grow.md lists.
func listedErrors(t *testing.T) *regexp.Regexp {
	page, err := os.ReadFile("../../.docs/grow.md")
	require.NoError(t, err)
	var texts []string
	for _, found := range regexp.MustCompile("the error `([^`]+)`").FindAllStringSubmatch(string(page), -1) {
		texts = append(texts, regexp.QuoteMeta(found[1]))
	}
	require.NotEmpty(t, texts)
	return regexp.MustCompile(strings.Join(texts, "|"))
}

// sending is a way to send a command.
type sending string

const (
	directly      sending = "directly"
	inTransaction sending = "in a transaction"
	inScript      sending = "in a script"
)

// trial is one call of a command.
type trial struct {
	row        *cache.Command
	way        sending
	args, keys []string
	scattered  bool // the keys are in several shards
}

func (tr trial) String() string { return fmt.Sprintf("%q %s", tr.args, tr.way) }

func allTrials() (all []trial) {
	for _, row := range session.NewTable(node.Commands).All() {
		for _, way := range []sending{directly, inTransaction, inScript} {
			streams := way == directly && (row.Name == "sync" || row.Name == "psync") // the reply is no RESP
			if len(row.Sub) > 0 || streams {
				continue
			}
			args, keys := spell(exampleOf(row), "a")
			all = append(all, trial{row, way, args, keys, false})
			if len(keys) > 1 {
				args, keys = spell(exampleOf(row), "abc")
				all = append(all, trial{row, way, args, keys, true})
			}
		}
	}
	return all
}

// trialResult has the reply to a trial, and the state that a client of another node sees around it.
type trialResult struct{ reply, found, left string }

var (
	// varyingReplies describe nodes, times or chance. Like those for one node, they only have to succeed or fail alike.
	varyingReplies = regexp.MustCompile(`^(randomkey|client\|list|xinfo\|consumers|sentinel\|.*|` +
		`cluster\|(members|nodes)|ft\.profile)$`)
	errorReply = regexp.MustCompile(`^\[?-[A-Z]+`)
	costs      = regexp.MustCompile(`\+\w+_(time|mb) "[^"]*"`) // of a search or an index
	quoted     = regexp.MustCompile(`"[^"]*"`)
)

// judge returns the reason why the result after a split is wrong, or "".
func (tr trial) judge(before, after trialResult, listed *regexp.Regexp) string {
	covers := trait.Reach(tr.row)
	want, got := costs.ReplaceAllString(before.reply, ""), costs.ReplaceAllString(after.reply, "")
	if covers == trait.ThisNode || varyingReplies.MatchString(tr.row.Name) {
		want, got = errorReply.FindString(want), errorReply.FindString(got)
	}
	unprepared := slices.Contains([]string{
		"bf.loadchunk", "restore-parts", "object|freq", "origin|sync", "ts.deleterule",
	}, tr.row.Name)
	mustWork := len(tr.keys) > 0 && !tr.scattered && tr.row.Name != "sort_ro" // its example has a pattern
	switch {
	case mustWork && !unprepared && tr.way == directly && errorReply.MatchString(before.reply):
		return "the example is invalid: add one to exampleArguments"
	case want == got && before.left == after.left:
		return ""
	case tr.row.Group == "cluster" && strings.Contains(before.reply, "cluster support disabled"):
		return "" // commands about slots begin to work
	case mustWork || !listed.MatchString(after.reply):
		return "the split changes the reply or the effect"
	case after.left != after.found:
		return "the command fails, but has an effect"
	}
	return ""
}

// tryAll runs trials at one server, each on a new connection. Another server prepares and observes them.
func (w *World) tryAll(t *testing.T, trials []trial, at, other *server) (results []trialResult) {
	o := observer{t, w.talk(other), w.talk(other)}
	defer o.listener.line.Close()
	for _, command := range []string{"SUBSCRIBE", "PSUBSCRIBE", "SSUBSCRIBE"} {
		o.listener.do(command, "1")
	}
	for _, tr := range trials {
		o.prepare(tr)
		c, found := w.talk(at), o.observe(tr)
		reply := tr.send(c)
		if tr.row.Name == "bgrewriteaof" { // the next trial must not find this one at work
			w.pass(time.Second)
			require.Contains(t, c.do("INFO", "persistence"), "aof_rewrite_in_progress:0")
		}
		c.line.Close()
		if !errorReply.MatchString(reply) && slices.Contains([]string{"keys", "scan", "ft.tagvals"}, tr.row.Name) {
			reply = sortedStrings(reply)
		}
		results = append(results, trialResult{reply, found, o.observe(tr)})
		require.False(t, w.Failed(), "%v", tr)
	}
	return results
}

func sortedStrings(reply string) string {
	return fmt.Sprint(slices.Sorted(slices.Values(quoted.FindAllString(reply, -1))))
}

func (tr trial) send(c *talk) (reply string) {
	switch tr.way {
	case inScript:
		return c.do(append([]string{"EVAL", callScript, "1", "a"}, tr.args...)...)
	case inTransaction:
		c.do("MULTI")
		if reply = c.do(tr.args...); reply != "+QUEUED" {
			return reply
		}
		return c.do("EXEC")
	}
	return c.do(tr.args...)
}

// observer has the connections that prepare and observe trials.
type observer struct {
	t                *testing.T
	client, listener *talk
}

// run sends commands as a pipeline, and returns their replies.
func (o observer) run(commands ...string) []string {
	o.client.replies = nil
	for _, command := range commands {
		args, _ := spell(command, "a")
		o.client.send(args...)
	}
	o.client.reply(len(commands) - 1)
	return o.client.replies
}

// prepare creates the state within the reach of a command.
func (o observer) prepare(tr trial) {
	if trait.Reach(tr.row) == trait.ThisNode {
		return
	}
	commands := []string{"FLUSHALL"}
	if len(tr.keys) == 0 || tr.row.Group == "scripting" {
		commands = append(commands, "SCRIPT FLUSH", "SCRIPT LOAD "+exampleScript, "ACL SETUSER 1", "ACL DELUSER 2",
			"FUNCTION LOAD REPLACE "+exampleLibrary,
			"FT.CREATE 1 SCHEMA n NUMERIC t TAG v VECTOR FLAT 6 TYPE FLOAT32 DIM 1 DISTANCE_METRIC L2",
			"FT.ALIASADD old 1", "HSET a n 1 t a v 1111", "HSET b n 2 t b v 111A", "HSET c n 3 t c v 111B")
	}
	if len(tr.keys) == 0 && tr.row.Group == "timeseries" {
		commands = append(commands, "TS.ADD {a}s 1 5 LABELS a b", "TS.ADD {b}s 1 6 LABELS a b")
	}
	creation, known := exampleValues[tr.row.Group]
	if !known {
		creation = []string{"RPUSH KEY 1 2"}
	}
	for _, key := range tr.keys {
		for _, command := range creation {
			commands = append(commands, strings.Replace(command, "KEY", key, 1))
		}
	}
	for i, reply := range o.run(commands...) {
		assert.NotRegexp(o.t, errorReply, reply, "%s before %v", commands[i], tr)
	}
	o.listener.replies = nil
}

// describeKey is a script that returns the value of a key and whether it has a TTL, but no times.
const describeKey = `local~k,r=KEYS[1],redis.call;local~t=r('type',k).ok
return{r('ttl',k)>0,t=='stream'and{r('xrange',k,'-','+'),r('xinfo','groups',k)}
or~t=='hash'and{r('hgetall',k),r('httl',k,'fields',1,1)[1]>0}or~r('dump',k)}`

// observe describes the state within the reach of a command.
func (o observer) observe(tr trial) string {
	if trait.Reach(tr.row) == trait.ThisNode {
		return ""
	}
	commands := []string{"KEYS *"}
	for _, key := range tr.keys {
		commands = append(commands, "EVAL_RO "+describeKey+" 1 "+key)
	}
	if len(tr.keys) == 0 {
		o.client.w.pass(20 * time.Millisecond) // messages and the texts of the meta group arrive
		commands = append(commands, "SCRIPT EXISTS "+exampleDigest+" "+loadedDigest, "ACL USERS", "FT._LIST",
			"FT.SEARCH old * LIMIT 0 0", "FT.SEARCH new * LIMIT 0 0", "FUNCTION LIST WITHCODE")
	}
	replies := o.run(commands...)
	for _, value := range replies[:1+len(tr.keys)] {
		require.NotRegexp(o.t, errorReply, value)
	}
	return fmt.Sprint(sortedStrings(replies[0]), o.listener.replies, replies[1:])
}
