package clustertest

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"duva/actor/sim/simtest"
	"duva/cluster/node/nodetest"
)

// definer is the script of a client that creates users or libraries with new names, and deletes them at any server.
// The reply to a deletion shows whether the command before has told the truth about its effect.
type definer struct {
	w       *World
	prefix  string
	library bool

	named   int
	deletes bool // the next command deletes the latest name
	exists  bool
}

func (d *definer) next() []string {
	if !d.deletes {
		d.named++
	}
	switch name := d.prefix + strconv.Itoa(d.named); {
	case d.library && d.deletes:
		return []string{"FUNCTION", "DELETE", name}
	case d.library:
		text := "#!lua name=" + name + "\nredis.register_function('" + name + "', function() end)"
		return []string{"FUNCTION", "LOAD", text}
	case d.deletes:
		return []string{"ACL", "DELUSER", name}
	default:
		return []string{"ACL", "SETUSER", name}
	}
}

func (d *definer) replied(args []string, r nodetest.Reply) {
	fault := r.Err()
	absent := fault == "ERR Library not found" || r.Value.String() == ":0"
	switch {
	case strings.HasSuffix(fault, "nothing has changed"):
		d.refused()
	case fault != "" && !absent, d.deletes && absent == d.exists:
		d.w.Failf("the reply to %q is %s; the name exists: %v", args, r.Value, d.exists)
	default:
		d.w.sometimes("definition changed")
		d.exists, d.deletes = !d.deletes, !d.deletes
	}
}

func (d *definer) unclear([]string, time.Duration, bool) { d.deletes, d.exists = false, false }
func (d *definer) refused()                              { d.deletes = true }

func TestSimulatedChangesOfDefinitionsReportTheirEffects(t *testing.T) {
	simtest.Slow(t)
	runSmallWorlds(t, 2, func(w *World) {
		w.Plan.Duration = 4 * time.Second
		for _, s := range w.servers {
			s.start()
		}
		w.until(restWithin, w.unsettled)
		for i := range 4 {
			name := "definer" + strconv.Itoa(i) + "_"
			// A sharded cluster accepts the deletion of a library that does not exist.
			w.newClient(name, &definer{w: w, prefix: name, library: w.Plan.Replicated && i < 2})
		}
		w.run()
	})
}
