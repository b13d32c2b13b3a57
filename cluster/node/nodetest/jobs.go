package nodetest

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"duva/resp"
)

// Jobs are lists with numbered elements. Some clients push them, others wait for them with commands such as BLPOP. Each element
// must be popped once. A simulation with clients of its own takes their commands from Push and Pop.
type Jobs struct {
	w      *World
	keys   []string
	last   int            // the newest element
	pushed map[string]job // elements that clients have sent
	popped int
	lost   int // elements that clients may have popped without a reply
}

type job uint8

const (
	maybe   job = iota // the outcome of the push is not known
	pushed             // the push was acknowledged
	popped             // a client has received the element
	refused            // the push had no effect
)

// NewJobs uses lists that are empty. In a cluster all keys have the same slot.
func NewJobs(w *World, keys ...string) *Jobs {
	return &Jobs{w: w, keys: keys, pushed: map[string]job{}}
}

// AddProducer starts a client that pushes elements with so many commands.
func (j *Jobs) AddProducer(name string, commands int) *Peer {
	return j.w.NewPeerWith(Style{Window: 1 << 20, Depth: 1 + j.w.Rand.IntN(3), Commands: commands, End: EndClose, ThinkMax: j.w.upTo(5e6)}, name, commands, &producer{Jobs: j})
}

// AddWorker starts a client that pops elements with so many commands.
func (j *Jobs) AddWorker(name string, commands int) *Peer {
	return j.w.NewPeerWith(Style{Window: 1 << 20, Depth: 1 + j.w.Rand.IntN(3), Commands: commands, End: EndClose, ThinkMax: j.w.upTo(5e6)}, name, commands, &worker{j})
}

// Check is CheckLists, and also requires that some element was popped.
func (j *Jobs) Check(elements func(key string) []string) {
	j.CheckLists(elements)
	if j.popped == 0 {
		j.w.Failf("no element was popped")
	}
}

// CheckLists looks for elements that were popped twice or never. elements returns those that are left in a list.
func (j *Jobs) CheckLists(elements func(key string) []string) {
	left := map[string]bool{}
	for _, key := range j.keys {
		for _, e := range elements(key) {
			if left[e] || j.pushed[e] == popped || j.pushed[e] == refused {
				j.w.Failf("conv:B6: element %s is in %s, but it was popped, refused, or is there twice", e, key)
			}
			left[e] = true
		}
	}
	missing := 0
	for e, state := range j.pushed {
		if state == pushed && !left[e] {
			missing++
		}
	}
	if missing > j.lost {
		j.w.Failf("conv:B6: %d elements are missing, and at most %d were popped without a reply", missing, j.lost)
	}
}

func (j *Jobs) key() string { return j.keys[j.w.Rand.IntN(len(j.keys))] }

type producer struct {
	*Jobs
	rest []Command // of the transaction that the client has begun
}

func (p *producer) Connected(int64) { p.rest = nil }

func (p *producer) Next() Command {
	if len(p.rest) > 0 {
		next := p.rest[0]
		p.rest = p.rest[1:]
		return next
	}
	switch p.w.Rand.IntN(24) {
	case 0, 1, 2:
		return Command{Args: []string{"LMOVE", p.key(), p.key(), "LEFT", "RIGHT"}, Judge: p.any}
	case 3:
		return Command{Args: []string{"RENAMENX", p.key(), p.key()}, Judge: func(r Reply) error {
			if string(r.Raw) == "-ERR no such key\r\n" {
				return nil
			}
			return p.any(r)
		}}
	case 4, 5, 6:
		one, two := p.push(), p.push()
		p.rest = []Command{{Args: one, Judge: p.any}, {Args: two, Judge: p.any}, {Args: []string{"EXEC"}, Judge: func(r Reply) error {
			return p.pushEnded(r, r.Kind == resp.KindArray, append(one[2:], two[2:]...))
		}}}
		return Command{Args: []string{"MULTI"}, Judge: p.any}
	}
	return p.Push()
}

// Push returns a command that pushes new elements.
func (j *Jobs) Push() Command {
	args := j.push()
	return Command{Args: args, Judge: func(r Reply) error { return j.pushEnded(r, r.Kind == resp.KindInt, args[2:]) }}
}

// push returns the arguments of Push.
func (j *Jobs) push() []string {
	args := []string{[]string{"RPUSH", "LPUSH"}[j.w.Rand.IntN(2)], j.key()}
	for range 1 + j.w.Rand.IntN(3) {
		j.last++
		args = append(args, strconv.Itoa(j.last))
		j.pushed[args[len(args)-1]] = maybe
	}
	return args
}

// pushEnded notes the outcome of pushes from the reply to RPUSH or EXEC.
func (j *Jobs) pushEnded(r Reply, acknowledged bool, elements []string) error {
	text := string(r.Raw)
	aborted := strings.HasPrefix(text, "-EXECABORT ")
	for _, e := range elements {
		switch {
		case acknowledged && j.pushed[e] == maybe:
			j.pushed[e] = pushed
		case aborted, strings.HasPrefix(text, "-CLUSTERDOWN "):
			if j.pushed[e] == popped {
				return errors.New("a refused element was popped")
			}
			j.pushed[e] = refused
		}
	}
	if aborted {
		return nil
	}
	return j.any(r)
}

// any accepts any reply except unexpected errors.
func (j *Jobs) any(r Reply) error {
	if r.Kind == resp.KindError && !strings.HasPrefix(string(r.Raw), "-CLUSTERDOWN ") && !strings.HasPrefix(string(r.Raw), "-UNKNOWN ") {
		return errors.New("want another reply")
	}
	return nil
}

type worker struct{ *Jobs }

func (c *worker) Connected(int64) {}

func (c *worker) Next() Command { return c.Pop(100) }

// Pop returns a command that waits for up to so many milliseconds to pop or move elements.
func (j *Jobs) Pop(millis int) Command {
	timeout, key := strconv.FormatFloat(float64(1+j.w.Rand.IntN(millis))/1000, 'f', -1, 64), j.key()
	args := []string{"BLPOP", key, timeout}
	switch j.w.Rand.IntN(6) {
	case 0:
		args = slices.Concat([]string{"BRPOP"}, j.keys, []string{timeout})
	case 1:
		args = slices.Concat([]string{"BLMPOP", timeout, strconv.Itoa(len(j.keys))}, j.keys, []string{"RIGHT", "COUNT", strconv.Itoa(poppedAtOnce)})
	case 2:
		return Command{Args: []string{"BLMOVE", key, j.key(), "LEFT", "RIGHT", timeout}, Judge: j.any}
	}
	return Command{Args: args, Judge: func(r Reply) error { return j.popEnded(r, args) }}
}

// poppedAtOnce is the COUNT of BLMPOP.
const poppedAtOnce = 3

// popEnded notes the elements in the reply to a command that pops.
func (j *Jobs) popEnded(r Reply, args []string) error {
	if strings.HasPrefix(string(r.Raw), "-UNKNOWN ") {
		j.Unclear(args)
	}
	if r.Kind != resp.KindArray || r.Null {
		return j.any(r)
	}
	elements := r.List[1:]
	if args[0] == "BLMPOP" {
		elements = elements[0].List
	}
	for _, e := range elements {
		switch state, known := j.pushed[string(e.Text)]; {
		case !known, state == refused:
			return fmt.Errorf("nobody has pushed %s", e.Text)
		case state == popped:
			return fmt.Errorf("element %s was popped before", e.Text)
		}
		j.pushed[string(e.Text)] = popped
		j.popped++
	}
	return nil
}

// Unclear notes that a command of Push or Pop may or may not have taken effect.
func (j *Jobs) Unclear(args []string) {
	switch args[0] {
	case "BLPOP", "BRPOP":
		j.lost++
	case "BLMPOP":
		j.lost += poppedAtOnce
	}
}
