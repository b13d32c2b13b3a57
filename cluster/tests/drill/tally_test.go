//go:build processes

package drill

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
)

// count names a row of the table.
type count string

const (
	lostJobs           count = "lost jobs of scripts"
	lostBullJobs       count = "lost jobs of BullMQ"
	lostDramatiqJobs   count = "lost jobs of Dramatiq"
	logouts            count = "logouts"
	doubleLocks        count = "locks with two holders"
	forgottenLimits    count = "forgotten rate limits"
	failures           count = "errors"
	droppedSubscribers count = "dropped subscribers"
	lostMessages       count = "lost messages"
	criticalFindings   count = "critical findings"
	exceededRAM        count = "peaks above the RAM"

	jobs         count = "jobs of scripts"
	bullJobs     count = "jobs of BullMQ"
	dramatiqJobs count = "jobs of Dramatiq"
	visits       count = "visits with a session"
	locks        count = "locks"
	messages     count = "messages"
	hits         count = "page hits"
	misses       count = "page misses"
	retries      count = "retries in outages"
	peakMemory   count = "peak memory, % of RAM"
)

var (
	harms = []count{lostJobs, lostBullJobs, lostDramatiqJobs, logouts, doubleLocks, forgottenLimits, failures,
		droppedSubscribers, lostMessages, criticalFindings, exceededRAM}
	figures = []count{jobs, bullJobs, dramatiqJobs, visits, locks, messages, hits, misses, retries, peakMemory}
)

// tally has the counts of one subject in one mode. Any goroutine may add to it.
type tally struct {
	subject string

	mu       sync.Mutex
	phase    string
	counts   map[count]int
	examples []string // the first for each harm in each phase
}

func (t *tally) enter(phase string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.phase = phase
}

func (t *tally) add(c count, n int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.counts == nil {
		t.counts = map[count]int{}
	}
	t.counts[c] += n
}

// harm counts one case, and keeps its description if it is the first of its kind in this phase.
func (t *tally) harm(c count, description string) {
	t.add(c, 1)
	t.mu.Lock()
	defer t.mu.Unlock()
	kind := fmt.Sprintf("%s, %s, %s: ", t.subject, t.phase, c)
	if !slices.ContainsFunc(t.examples, func(e string) bool { return strings.HasPrefix(e, kind) }) {
		t.examples = append(t.examples, fmt.Sprintf("%s%.200s\n", kind, description))
	}
}

// worseThan returns the harms that exceed those of any control. Without controls it returns all that have occurred.
func (t *tally) worseThan(controls ...*tally) (worse []count) {
	if len(controls) == 0 {
		controls = []*tally{{}}
	}
	for _, c := range harms {
		if slices.ContainsFunc(controls, func(control *tally) bool { return t.counts[c] > control.counts[c] }) {
			worse = append(worse, c)
		}
	}
	return worse
}

// table returns a column for each tally, followed by the examples.
func table(all []*tally) string {
	var out strings.Builder
	section := func(title string, rows []count) {
		fmt.Fprintf(&out, "%-26s", title)
		for _, t := range all {
			fmt.Fprintf(&out, "%14s", t.subject)
		}
		for _, c := range rows {
			fmt.Fprintf(&out, "\n  %-24s", c)
			for _, t := range all {
				fmt.Fprintf(&out, "%14d", t.counts[c])
			}
		}
		out.WriteString("\n")
	}
	section("harm", harms)
	section("not judged", figures)
	for _, t := range all {
		out.WriteString(strings.Join(t.examples, ""))
	}
	return out.String()
}

func TestASubjectMayBeNoWorseThanEitherControl(t *testing.T) {
	with := func(n int) *tally { return &tally{counts: map[count]int{logouts: n, retries: 1 + n}} }
	assert.Empty(t, with(0).worseThan())
	assert.Empty(t, with(2).worseThan(with(2), with(3)))
	assert.Equal(t, []count{logouts}, with(1).worseThan())
	assert.Equal(t, []count{logouts}, with(2).worseThan(with(3), with(1)))
}
