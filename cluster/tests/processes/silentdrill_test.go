//go:build processes && clients

package processes

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"syscall"
	"testing"
	"time"
)

// silentLibrary is a library in the drill with silent faults. Its program is like those of sentinelApplications, and
// prints "failed" with each error of a command.
type silentLibrary struct {
	application
	needsSettings bool // with Sentinel. Its program has them if the variable ADVISED is set
	takesFastest  bool // it keeps the Sentinel that answers first, and not the first one in its list
	staysCutOff   bool // no setting makes it ask another Sentinel if the first one knows no master
}

var silentLibraries = []silentLibrary{
	{application: application{"redis-py", pythonDrillKit, drillPython + " sentinel.py"}, needsSettings: true},
	{application: application{"ioredis", nodeDrillKit, "node sentinel.js master"}, needsSettings: true},
	{application: application{"node-redis", nodeDrillKit, "node sentinel-node-redis.js"}, needsSettings: true,
		staysCutOff: true},
	{application: application{"go-redis", goKit, "./client"}, needsSettings: true, takesFastest: true},
	{application: application{"Jedis", javaDrillKit, drillJava + " Sentinels jedis"}},
	{application: application{"Lettuce", javaDrillKit, drillJava + " Sentinels lettuce"}, needsSettings: true,
		staysCutOff: true},
}

const (
	// toolkitsVariable passes the directory of the libraries into the network, which reaches no registry.
	toolkitsVariable = "DUVA_TEST_TOOLKITS"

	// excusedTime limits the wait for a library that need not work again.
	excusedTime = 30 * time.Second
)

// TestApplicationsWorkAgainAfterSilentFaults runs libraries on three replicated nodes, through Sentinel and through the
// HAProxy of the manual. No fault closes a connection. It logs the times behind the advice in clients.md:
//
//	go test ./cluster/tests/processes -tags processes,clients -run AfterSilentFaults -v
func TestApplicationsWorkAgainAfterSilentFaults(t *testing.T) {
	if os.Getenv(insideVariable) == "" {
		t.Setenv(toolkitsVariable, installToolkits(t, pythonDrillKit, nodeDrillKit, goKit, javaDrillKit))
	}
	n := inNetwork(t, 3)
	if n == nil {
		return
	}
	rows := map[string]string{}
	var names []string
	for _, step := range []struct {
		name string
		run  func(*silentDrill) (cells []string)
	}{
		{"a machine drops all packets", func(d *silentDrill) []string { return d.isolateLeader(true) }},
		{"the leader loses its peers", func(d *silentDrill) []string { return d.isolateLeader(false) }},
		{"errors in a rolling restart", (*silentDrill).restartAll},
	} {
		t.Run(step.name, func(t *testing.T) {
			d := startSilentDrill(t, &network{t, n.hosts})
			names = names[:0]
			for i, cell := range step.run(d) {
				names = append(names, d.writers[i].name)
				rows[d.writers[i].name] += " | " + cell
			}
			rows["library"] += " | " + step.name
			d.awaitWhole()
			for _, w := range d.writers {
				checkWrites(t, d.trio, []*sentinelWriter{w.sentinelWriter})
			}
		})
	}
	slices.Sort(names)
	table := ""
	for _, name := range slices.Concat([]string{"library"}, names) {
		table += "\n| " + name + rows[name] + " |"
	}
	t.Logf("seconds until a library works again:%s", table)
}

// silentDrill is a replicated cluster in a network, whose leader has all clients.
type silentDrill struct {
	*trio
	leader  int
	writers []silentWriter
}

// silentWriter is one way to use a library.
type silentWriter struct {
	*sentinelWriter
	name          string
	lacksSettings bool
	staysCutOff   bool // see silentLibrary
}

// startSilentDrill starts the libraries in their worst position: HAProxy connects them to the leader, and that node is
// also their first Sentinel. The cluster is new, because after an earlier fault the lead would still have to return.
func startSilentDrill(t *testing.T, n *network) *silentDrill {
	r := &trio{servers: n.prepare()}
	for i := range n.hosts {
		r.sentinels = append(r.sentinels, host(i)+":26379")
	}
	r.setUp(r.startAll)
	leader, followers := r.roles()
	d, h := &silentDrill{trio: r, leader: leader}, r.startHAProxy(t)
	sentinels := []string{r.sentinels[leader], r.sentinels[followers[0]], r.sentinels[followers[1]]}
	wanted := slices.DeleteFunc(slices.Clone(silentLibraries), func(l silentLibrary) bool { return !l.kit.wanted() })

	for _, i := range followers {
		r.network.hide(i, true)
	}
	for _, i := range followers {
		h.awaitDown(r, i)
	}
	for _, l := range wanted {
		d.startWriter(l.application, silentWriter{name: l.name + " through HAProxy"}, h.address)
		if l.takesFastest {
			d.startWithSentinels(l, sentinels)
		}
	}
	d.awaitProgress()

	for _, i := range followers {
		r.network.hide(i, false)
	}
	h.awaitAll(r)
	for _, l := range wanted {
		if !l.takesFastest {
			d.startWithSentinels(l, sentinels)
		}
	}
	d.awaitProgress()
	r.await(func() bool { return masterAt(r.addresses[leader]) == r.addresses[leader] }, "the lead does not return")
	return d
}

// startWithSentinels starts a library with its defaults, and also with its settings if it needs some.
func (d *silentDrill) startWithSentinels(l silentLibrary, sentinels []string) {
	w := silentWriter{name: l.name + " with Sentinel", lacksSettings: l.needsSettings, staysCutOff: l.staysCutOff}
	d.startWriter(l.application, w, sentinels...)
	if l.needsSettings {
		w.name, w.lacksSettings = w.name+" and its settings", false
		l.command = "env ADVISED=yes " + l.command
		d.startWriter(l.application, w, sentinels...)
	}
}

func (d *silentDrill) startWriter(a application, w silentWriter, addresses ...string) {
	w.sentinelWriter = a.startWriter(d.t, os.Getenv(toolkitsVariable), d.t.Name()+" "+w.name, addresses)
	d.writers = append(d.writers, w)
}

// awaitProgress waits until each library has written some more numbers.
func (d *silentDrill) awaitProgress() {
	for _, w := range d.writers {
		goal := len(w.written()) + 10
		d.await(func() bool { return len(w.written()) >= goal }, "%s does not write", w.name)
	}
}

// isolateLeader drops the packets between the leader and its peers, and perhaps also those of its clients. It returns
// the seconds until each library has written again.
func (d *silentDrill) isolateLeader(fromClients bool) []string {
	began := time.Now()
	if fromClients {
		d.network.hide(d.leader, true)
		defer d.network.hide(d.leader, false)
	}
	d.network.cut(func(from, to int) bool { return from == d.leader || to == d.leader })
	defer d.network.cut(func(int, int) bool { return false })

	goals, cells := make([]int, len(d.writers)), make([]string, len(d.writers))
	for i, w := range d.writers {
		goals[i] = len(w.written()) + 3 // a reply may still be on its way
	}
	d.until(func() (missing error) {
		pause(100 * time.Millisecond) // leaves the processors to the programs
		for i, w := range d.writers {
			switch took := time.Since(began); {
			case cells[i] != "":
			case len(w.written()) >= goals[i]:
				cells[i] = fmt.Sprintf("%.1f", took.Seconds())
			case took > excusedTime && (w.lacksSettings || w.staysCutOff && !fromClients):
				cells[i] = fmt.Sprint("over ", excusedTime.Seconds())
			default:
				missing = fmt.Errorf("%s does not write again; the others took %q", w.name, cells)
			}
		}
		return missing
	})
	return cells
}

// restartAll restarts the nodes as in an upgrade, and returns the number of errors that each library has reported.
func (d *silentDrill) restartAll() (cells []string) {
	var before []int
	for _, w := range d.writers {
		before = append(before, len(w.errors()))
	}
	for i := range d.procs {
		i = (d.leader + i) % len(d.procs)
		d.end(i, syscall.SIGTERM)
		d.startNode(i)
		d.awaitReady(i)
	}
	d.awaitProgress()
	for i, w := range d.writers {
		failed := w.errors()[before[i]:]
		cells = append(cells, fmt.Sprint(len(failed)))
		if len(failed) > 0 {
			d.t.Logf("%s: %q", w.name, failed)
		}
	}
	return cells
}

var failedLine = regexp.MustCompile(`(?m)^failed .*`)

// errors returns the errors that the commands of the program have returned.
func (w silentWriter) errors() []string { return failedLine.FindAllString(w.Output(), -1) }
