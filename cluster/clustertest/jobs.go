package clustertest

import (
	"strconv"
	"strings"
	"time"

	"duva/cluster/node/nodetest"
	"duva/resp"
)

// jobs are lists with numbered elements. Some clients push them, others wait for them with commands such as BLPOP. No element may
// be popped twice, and none may be lost, whichever leaders die.
type jobs struct {
	w     *World
	state []jobState // by element
	lost  int        // elements that clients may have popped without a reply
}

type jobState uint8

const (
	jobSent   jobState = iota // the outcome of the push is not known
	jobPushed                 // the push was acknowledged
	jobPopped                 // a client has received the element
)

// jobKeys have the same slot.
var jobKeys = []string{"{jobs}a", "{jobs}b"}

// jobber is the script of a client that either pushes or pops.
type jobber struct {
	*jobs
	pushes bool
}

func (j *jobber) next() []string {
	r := j.w.Rand
	key, other := jobKeys[r.IntN(2)], jobKeys[r.IntN(2)]
	if j.pushes {
		args := []string{[]string{"RPUSH", "LPUSH"}[r.IntN(2)], key}
		for range 1 + r.IntN(3) {
			args = append(args, strconv.Itoa(len(j.state)))
			j.state = append(j.state, jobSent)
		}
		return args
	}
	timeout := strconv.FormatFloat(float64(1+r.IntN(400))/1000, 'f', -1, 64)
	switch r.IntN(6) {
	case 0:
		return []string{"BLMOVE", key, other, "LEFT", "RIGHT", timeout}
	case 1:
		return []string{"BRPOP", key, timeout}
	}
	return []string{"BLPOP", key, other, timeout}
}

func (j *jobber) replied(args []string, r nodetest.Reply) {
	switch {
	case r.Null:
		j.w.sometimes("job: none")
	case r.Kind == resp.KindError:
		j.w.Failf("conv:B6: the reply to %q is %q", args, r.Raw)
	case j.pushes:
		for _, e := range args[2:] {
			if n, _ := strconv.Atoi(e); j.state[n] == jobSent {
				j.state[n] = jobPushed
			}
		}
	case args[0] != "BLMOVE":
		n, err := strconv.Atoi(string(r.List[1].Text))
		if err != nil || j.state[n] == jobPopped {
			j.w.Failf("conv:B6: %q returns %q, which was popped before", args, r.Raw)
			return
		}
		j.state[n] = jobPopped
		j.w.sometimes("job: popped")
	}
}

func (j *jobber) unclear(args []string, _ time.Duration, _ bool) {
	if !j.pushes && args[0] != "BLMOVE" {
		j.lost++
	}
}

func (j *jobber) refused() {}

// check looks for elements that are missing after the run, or still there although a client has popped them.
func (j *jobs) check() {
	left := map[int]bool{}
	for _, key := range jobKeys {
		for _, s := range j.w.servers {
			v, _, err := resp.Decode([]byte(j.w.ask(s, "LRANGE", key, "0", "-1")))
			if err != nil || v.Kind == resp.KindError && !strings.HasPrefix(string(v.Text), "MOVED ") {
				j.w.Failf("conv:B6: %s replies %v", s.name, v)
			}
			for _, e := range v.List {
				n, _ := strconv.Atoi(string(e.Text))
				if left[n] || j.state[n] == jobPopped {
					j.w.Failf("conv:B6: element %d is in %s, but it was popped or is there twice", n, key)
				}
				left[n] = true
			}
			if j.w.Plan.Replicated {
				break // each server has all elements
			}
		}
	}
	missing := 0
	for n, state := range j.state {
		if state == jobPushed && !left[n] {
			missing++
		}
	}
	if missing > j.lost {
		j.w.Failf("conv:B6: %d of %d elements are missing, and at most %d were popped without a reply", missing, len(j.state), j.lost)
	}
}
