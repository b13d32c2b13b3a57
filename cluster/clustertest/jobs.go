package clustertest

import (
	"strings"
	"time"

	"duva/cluster/node/nodetest"
	"duva/resp"
)

// jobKeys are the lists of nodetest.Jobs. They have the same slot.
var jobKeys = []string{"{jobs}a", "{jobs}b"}

// jobWorkload is the script of a client that either pushes or pops jobs. No job may be popped twice, and none may be lost, whichever
// leaders die.
type jobWorkload struct {
	w      *World
	jobs   *nodetest.Jobs
	pushes bool
	last   nodetest.Command
}

func (j *jobWorkload) next() []string {
	if j.pushes {
		j.last = j.jobs.Push()
	} else {
		j.last = j.jobs.Pop(400)
	}
	return j.last.Args
}

func (j *jobWorkload) replied(args []string, r nodetest.Reply) {
	switch err := j.last.Judge(r); {
	case err != nil:
		j.w.Failf("conv:B6: the reply to %q is %q: %v", args, r.Raw, err)
	case r.Null:
		j.w.sometimes("job: none")
	case r.Kind == resp.KindArray:
		j.w.sometimes("job: popped")
	}
}

func (j *jobWorkload) unclear(args []string, _ time.Duration, _ bool) { j.jobs.Unclear(args) }

func (j *jobWorkload) refused() {}

// jobsIn returns the elements of a list after the run.
func (w *World) jobsIn(key string) (elements []string) {
	for _, s := range w.servers {
		v, _, err := resp.Decode([]byte(w.ask(s, "LRANGE", key, "0", "-1")))
		if err != nil || v.Kind == resp.KindError && !strings.HasPrefix(string(v.Text), "MOVED ") {
			w.Failf("conv:B6: %s replies %v", s.name, v)
		}
		for _, e := range v.List {
			elements = append(elements, string(e.Text))
		}
		if w.Plan.servesAll() {
			break // each server has all elements
		}
	}
	return elements
}
