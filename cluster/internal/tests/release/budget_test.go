package release

import (
	"fmt"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cluster/internal/level"
	"duva/resp/proctest"
)

// overBudget are writes of which many exceed the budget of memory in a tiny machine, and questions for their effects.
// The stored files have the answers, so these lists never change.
var overBudget = addition{level.Budget, []string{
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

const (
	addJobs      = "EVAL for+i=1,200+do+redis.call('ZADD',KEYS[1],i,i..string.rep(ARGV[1],6000))+end 1 later"
	addEndlessly = "EVAL while+true+do+redis.call('RPUSH',KEYS[1],string.rep('x',6000))+end 1 endless"
)

// The rules of the budget differ by level. A log must replay each write by those of its own level and machine.
func TestWritesThatTheBudgetOfTheReleaseHasEndedEndAtTheSamePoint(t *testing.T) {
	simtest.Slow(t)
	for _, r := range releases {
		r.inModes(t, []mode{
			{name: "budget-log", level: overBudget.level, settings: []string{"--appendonly", "yes"}},
			{name: "budget-replicated", level: overBudget.level, settings: []string{"--replicated"}},
		}, func(t *testing.T, m mode) {
			files := stored{r, m}
			if *filesProgram != "" && r.is(t, *filesProgram) {
				files.writeOverBudget(t, *filesProgram)
			}
			dir, want := files.unpack(t)
			s := newServers(t, dir, 1)[0]
			s.restart(m.settings...)
			require.Equal(t, want, s.answers(overBudget.questions))
		})
	}
}

// writeOverBudget lets the release log the writes of overBudget, and packs its directory.
func (f stored) writeOverBudget(t *testing.T, program string) {
	dir := t.TempDir()
	s := newServers(t, dir, 1)[0]
	s.run(proctest.Boot(t, 12<<20).Command(program), f.settings)
	awaitReady(s)
	c := proctest.Connect(t, "tcp", s.address())
	for _, line := range overBudget.writes {
		_, err := c.Do(arguments(line)...)
		if err != nil {
			require.ErrorAs(t, err, new(proctest.ReplyError), line)
		}
	}
	contents := strings.Join(s.answers(overBudget.questions), "\n")
	s.stop(syscall.SIGKILL)
	f.pack(t, dir, contents)
}

func (s *server) answers(questions []string) (lines []string) {
	for _, question := range questions {
		lines = append(lines, fmt.Sprintf("%s: %s", question, s.says(question)))
	}
	return lines
}
