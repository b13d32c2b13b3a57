package release

import (
	"fmt"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cluster/level"
	"duva/cluster/tests/porttest"
	"duva/resp/proctest"
)

// overBudget are writes of which many exceed the budget of memory in a tiny machine, and questions for their effects.
// The stored files have the answers, so these lists never change.
var overBudget = addition{level.Bounds, []string{
	"XGROUP CREATE events workers 0 MKSTREAM",
	"EVAL for+i=1,30000+do+redis.call('XADD',KEYS[1],i,'f',i)+end 1 events",
	"XREADGROUP GROUP workers first STREAMS events >",
	addJobs + " a", addJobs + " b", addJobs + " c",
	"EVAL local+due=redis.call('ZRANGE',KEYS[1],0,-1)+redis.call('ZREMRANGEBYRANK',KEYS[1],0,-1)+" +
		"for+_,job+in+ipairs(due)+do+redis.call('RPUSH',KEYS[2],job)+end 2 later waiting",
	"SETRANGE large 9000000 x",
	"MULTI", "SETRANGE text 1200000 x", "PUBLISH news text", "COPY text copy", "COPY copy third", "INCR after", "EXEC",
	"EVAL redis.call('INCR',KEYS[1])+local+s=string.rep('x',4e7)+redis.call('INCRBY',KEYS[1],#s) 1 values",
	addEndlessly, addEndlessly, addEndlessly,
	"EVAL redis.call('ZADD',KEYS[2],0,redis.call('LPOP',KEYS[1])) 2 waiting taken",
}, []string{
	"XLEN events", "XPENDING events workers", "ZCARD later", "LLEN waiting", "ZCARD taken", "STRLEN large",
	"EXISTS text copy third", "GET after", "GET values", "LLEN endless",
}}

// atCeiling fills that machine, and then runs scripts of which level 9 refuses some.
var atCeiling = addition{9, []string{
	"RPUSH waiting a b c d e",
	"SETRANGE a 1900000 x", "SETRANGE b 1900000 x", "SETRANGE c 1900000 x", "SETRANGE d 1900000 x",
	"EVAL redis.call('ZADD','workers',1,'ann')+redis.call('LPOP',KEYS[1]) 1 waiting",
	"EVAL redis.call('RPUSH','ran','pop-'..redis.call('LPOP',KEYS[1])) 1 waiting",
	"EVAL redis.call('RPUSH','ran','read-'..redis.call('LINDEX',KEYS[1],0)) 1 waiting",
	"EVAL redis.call('RPUSH','ran','length-'..redis.call('LLEN',KEYS[1])) 1 waiting",
	"EVAL redis.call('RPOPLPUSH',KEYS[1],'active')+redis.call('RPUSH','ran','move') 1 waiting",
	"EVAL redis.call('SET',KEYS[1],1,'NX')+redis.call('RPUSH','ran','lock') 1 lock",
	"EVAL redis.call('SET',KEYS[1],2)+redis.call('RPUSH','ran','set') 1 lock",
	"EVAL redis.call('DECR',KEYS[1])+redis.call('RPUSH','ran','down') 1 count",
	"EVAL redis.call('INCRBY',KEYS[1],10)+redis.call('RPUSH','ran','up') 1 count",
	"EVAL redis.call('INCRBY',KEYS[1],100)+--+for+a+while 1 count",
	"EVAL for+i=1,2+do+redis.call('INCRBY',KEYS[1],1000)+end 1 count",
	"EVAL #!lua+flags=allow-oom\nredis.call('RPUSH',KEYS[1],'flag') 1 ran",
	"MULTI", "EVAL redis.call('RPUSH',KEYS[1],'transaction') 1 ran", "EXEC",
	addEndlessly,
	"EVAL redis.call('DEL','lock')+while+true+do+redis.call('RPUSH',KEYS[1],string.rep('x',600))+end 1 endless",
}, []string{"LRANGE ran 0 -1", "LRANGE waiting 0 -1", "ZCARD workers", "GET count", "LLEN endless"}}

// newGrowth has the scripts whose budget level 13 has changed, and scripts that grow its new types without end.
var newGrowth = addition{13, []string{
	endlessly("messages", "'PUBLISH','news',string.rep('x',60000)"),
	"EVAL redis.pcall('SETBIT',KEYS[1],4000000000,7)+redis.call('INCR',KEYS[2]) 2 bits invalid",
	endlessly("array", "'ARINSERT','grown',string.rep('x',6000)"), "DEL grown",
	endlessly("vectors", "'VADD','grown','VALUES',2,1,n,string.rep('x',6000)..n"), "DEL grown",
	endlessly("series", "'TS.CREATE','series:'..n,'LABELS','a',string.rep('x',6000)"),
	endlessly("cuckoo", "'CF.RESERVE','cuckoo:'..n,50000"),
	endlessly("cms", "'CMS.INITBYDIM','cms:'..n,5000,3"),
}, []string{"MGET messages invalid array vectors series cuckoo cms", "DBSIZE"}}

// endlessly returns a script that repeats a call until the budget ends it. The key counter holds the number of turns.
func endlessly(counter, call string) string {
	return "EVAL while+true+do+local+n=redis.call('INCR',KEYS[1])+redis.call(" + call + ")+end 1 " + counter
}

const (
	addJobs      = "EVAL for+i=1,200+do+redis.call('ZADD',KEYS[1],i,i..string.rep(ARGV[1],6000))+end 1 later"
	addEndlessly = "EVAL while+true+do+redis.call('RPUSH',KEYS[1],string.rep('x',6000))+end 1 endless"
)

// The rules of the budget differ by level. A log must replay each write by those of its own level and machine.
func TestWritesThatTheBudgetOfTheReleaseHasEndedEndAtTheSamePoint(t *testing.T) {
	simtest.Slow(t)
	for _, r := range releases {
		t.Run(r.version, func(t *testing.T) {
			t.Parallel()
			r.replay(t, "budget", overBudget)
			r.replay(t, "ceiling", atCeiling)
			r.replay(t, "growth", newGrowth)
		})
	}
}

// replay opens the logs in which the release has stored some writes, and compares their effects.
func (r release) replay(t *testing.T, name string, a addition) {
	r.inModes(t, []mode{
		{name: name + "-log", level: a.level, settings: []string{"--appendonly", "yes"}},
		{name: name + "-replicated", level: a.level, settings: []string{"--replicated"}},
	}, func(t *testing.T, m mode) {
		files := stored{r, m}
		if r.isRecorded() {
			files.writeInTinyMachine(t, a)
		}
		dir, want := files.unpack(t)
		s := newServers(t, dir, 1)[0]
		s.restart(m.settings...)
		require.Equal(t, want, s.answers(a.questions))
	})
}

const tinyMachineBytes = 12 << 20

// writeInTinyMachine lets the release log some writes, and packs its directory.
func (f stored) writeInTinyMachine(t *testing.T, a addition) {
	dir := t.TempDir()
	s := newServers(t, dir, 1)[0]
	s.run(proctest.Boot(t, tinyMachineBytes).Command(porttest.Program(t)), f.settings)
	awaitReady(s)
	s.attempt(a.writes)
	contents := strings.Join(s.answers(a.questions), "\n")
	s.stop(syscall.SIGKILL)
	f.pack(t, dir, contents)
}

// attempt sends writes that the server may refuse.
func (s *server) attempt(writes []string) {
	c := proctest.Connect(s.t, "tcp", s.address())
	for _, line := range writes {
		_, err := c.Do(arguments(line)...)
		if err != nil {
			require.ErrorAs(s.t, err, new(proctest.ReplyError), line)
		}
	}
}

func (s *server) answers(questions []string) (lines []string) {
	for _, question := range questions {
		lines = append(lines, fmt.Sprintf("%s: %s", question, s.says(question)))
	}
	return lines
}
