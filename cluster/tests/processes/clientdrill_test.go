//go:build processes && clients

package processes

import (
	"errors"
	"fmt"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/resp/proctest"
)

// drillProgram uses cluster clients with their default settings. It gets two addresses: the first is for all libraries
// but rueidis. Each library subscribes to 24 channels. Then it repeats a round, in which it increments and reads 24
// keys and publishes the time of the round's start on each channel. It prints these lines, with Unix times in
// milliseconds:
//
//	round LIBRARY BEGAN ENDED HEARD   all commands have succeeded; HEARD is the oldest of the channels' last messages
//	error LIBRARY TEXT                a command or a subscription has failed
//	wrong LIBRARY KEY                 an acknowledged write is lost, or a read has missed it
type drillProgram struct {
	application
	libraries []string
}

// The newest tested versions of the libraries.
var (
	javaDrillKit = &toolkit{"scripts of Redisson", []string{copyJars + " -f drill.xml -DoutputDirectory=drill",
		"javac -nowarn -cp drill/* -d classes Drill.java Sentinels.java"}}
	nodeDrillKit   = &toolkit{"ioredis", []string{"npm install --silent --no-save ioredis@6.2.0 redis@6.4.0"}}
	pythonDrillKit = &toolkit{"redis-py", []string{
		"python3 -m pip install --quiet --no-compile --target pylib redis==8.2.1"}}
)

const (
	drillJava   = quickJava + " -cp drill/*:classes"
	drillPython = "env PYTHONPATH=pylib python3"
)

var drillPrograms = []drillProgram{
	{application{"Java", javaDrillKit, drillJava + " Drill"}, []string{"Redisson", "Lettuce", "Jedis"}},
	{application{"Go", &toolkit{"go-redis", goClient("go-redis", "drill.go.txt",
		"github.com/redis/go-redis/v9@v9.24.1 github.com/redis/rueidis@v1.0.80").setup},
		"./client"}, []string{"go-redis", "rueidis"}},
	{application{"Node.js", nodeDrillKit, "node drill.js"}, []string{"ioredis", "node-redis"}},
	{application{"Python", pythonDrillKit, drillPython + " drill.py"}, []string{"redis-py"}},
	{application{"Ruby", &toolkit{"redis-rb", nil}, "ruby drill.rb"}, []string{"redis-rb"}},
}

// losesTopics is the library whose channels must work only at the start. When a slot moves, Redisson 4.8 ends the
// subscriptions to its channels and subscribes just once more. If it has no connection to the slot's master at that
// moment, they stay silent. So the drill waits only for its commands, and reports its channels in a row of their own.
const losesTopics = "Redisson"

// TestClusterClientsWorkAfterEachStepOfTheDrill runs all libraries at once in one sharded cluster. It logs how long
// each takes to recover:
//
//	go test ./cluster/tests/processes -tags processes,clients -run StepOfTheDrill -v
func TestClusterClientsWorkAfterEachStepOfTheDrill(t *testing.T) { // cluster:C3
	d := startClientDrill(t, drillPrograms...)
	defer d.showNodes() // a cleanup would run after those that stop the restarted servers
	d.awaitLibraries("start")

	for i := range 3 {
		d.end(i, syscall.SIGTERM)
		d.rejoin(i)
		d.awaitLibraries(fmt.Sprint("restart ", i+1))
	}

	d.kill(0) // the only node that the libraries were given
	d.awaitLibraries("kill")
	d.rejoin(0)
	d.awaitLibraries("return")

	for i := range 3 { // the shards of the last node have no time to return, so it leads nothing at the kill
		d.end(i, syscall.SIGTERM)
		d.start(i)
		d.awaitReady(i)
	}
	d.kill(1)
	d.awaitLibraries("fast restart and kill")
	d.rejoin(1)
	d.awaitLibraries("return")

	d.start(3, "--join", d.addresses[0])
	d.awaitInfo("cluster_known_nodes:4")
	d.awaitReady(3)
	d.awaitShares(4)
	d.awaitLibraries("join")
	pause(5 * time.Second) // Redisson reads the slots this often, so it may only fail now
	d.awaitLibraries("5 s later")
}

// TestClusterClientsOfRedissonSurviveRollingRestartsWithoutAPause needs many clients, because each reads the slots at
// other moments, and only some pairs of readings would harm it.
func TestClusterClientsOfRedissonSurviveRollingRestartsWithoutAPause(t *testing.T) {
	const clients = 30
	command := fmt.Sprintf("%s -Dredissons=%d Drill", drillJava, clients)
	p := drillProgram{application: application{"Java", javaDrillKit, command}}
	for i := range clients {
		p.libraries = append(p.libraries, fmt.Sprint("Redisson", i))
	}
	d := startClientDrill(t, p)
	defer d.showNodes()
	d.awaitLibraries("start")
	for _, order := range [][]int{{2, 1, 0}, {0, 1, 2}, {1, 2, 0, 1, 2, 0}} {
		for _, i := range order {
			d.end(i, syscall.SIGTERM)
			d.start(i)
			d.awaitReady(i)
		}
		d.awaitShares(3)
		pause(5 * time.Second) // Redisson reads the slots this often, so it may only fail now
		d.awaitLibraries(fmt.Sprint("restarts of ", order))
	}
}

// clientDrill is a cluster with running drillPrograms.
type clientDrill struct {
	*servers
	libraries []*drilledLibrary
	steps     []drillStep
}

// drillStep is a change of the cluster.
type drillStep struct {
	name  string
	ended time.Time
}

// drilledLibrary is a library in a running program.
type drilledLibrary struct {
	name    string
	program *proctest.Process
}

// startClientDrill starts three of four servers, and the programs.
func startClientDrill(t *testing.T, programs ...drillProgram) *clientDrill {
	var kits []*toolkit
	for _, p := range programs {
		kits = append(kits, p.kit)
	}
	dir, d := installToolkits(t, kits...), &clientDrill{servers: newServers(t, 4)}
	d.form(3)
	for _, p := range programs {
		if !p.kit.wanted() {
			continue
		}
		words := append(strings.Fields(p.command), d.addresses[0], d.addresses[2])
		program := proctest.Start(t, commandIn(t.Context(), dir, words))
		for _, name := range p.libraries {
			d.libraries = append(d.libraries, &drilledLibrary{name, program})
		}
	}
	t.Cleanup(d.report)
	return d
}

// rejoin starts a server again, and waits until each of the three servers leads its share.
func (d *clientDrill) rejoin(i int) {
	d.start(i)
	d.awaitReady(i)
	d.awaitShares(3)
}

// awaitLibraries waits until each library works again after a step that has just ended.
func (d *clientDrill) awaitLibraries(step string) {
	since := time.Now()
	d.steps = append(d.steps, drillStep{step, since})
	for _, l := range d.libraries {
		d.until(func() error {
			require.False(d.t, l.program.Ended(), "the program of %s has ended", l.name)
			if _, err := l.worksAfter(since, l.name != losesTopics || len(d.steps) == 1); err != nil {
				pause(100 * time.Millisecond) // leaves the processors to the programs
				return fmt.Errorf("%s after the step %q: %w", l.name, step, err)
			}
			return nil
		})
	}
}

// worksAfter returns how long after the time since a round has shown that all commands work, and perhaps all channels.
func (l *drilledLibrary) worksAfter(since time.Time, channels bool) (time.Duration, error) {
	fault := errors.New("no round of commands succeeds")
	for _, line := range l.lines("round") {
		var began, ended, heard int64
		if _, err := fmt.Sscan(line, &began, &ended, &heard); err != nil {
			return 0, fmt.Errorf("read the round %q: %w", line, err)
		}
		if began <= since.UnixMilli() {
			continue
		}
		if heard > since.UnixMilli() || !channels {
			return time.UnixMilli(ended).Sub(since), nil
		}
		fault = errors.New("its commands succeed, but a channel is silent")
	}
	return 0, fault
}

// lines returns the library's complete lines of one kind, without their first two words.
func (l *drilledLibrary) lines(kind string) (all []string) {
	prefix := kind + " " + l.name + " "
	for line := range strings.Lines(l.program.Output()) {
		if rest, found := strings.CutPrefix(line, prefix); found && strings.HasSuffix(rest, "\n") {
			all = append(all, rest)
		}
	}
	return all
}

// report checks the values that the libraries have seen, and logs the seconds after each step.
func (d *clientDrill) report() {
	table := "| library"
	for _, step := range d.steps {
		table += " | " + step.name
	}
	for _, l := range d.libraries {
		assert.Empty(d.t, l.lines("wrong"), "%s has seen wrong values", l.name)
		table += " |\n| " + l.name + d.cells(l, l.name != losesTopics)
		if l.name == losesTopics {
			table += " |\n| " + l.name + " with its channels" + d.cells(l, true)
		}
	}
	d.t.Logf("seconds until a library works again:\n%s |", table)
}

// showNodes logs after a failure what each server tells its clients about the nodes. That shows whether a library has
// kept a dead node by itself.
func (d *clientDrill) showNodes() {
	for i, process := range d.procs {
		if process != nil && d.t.Failed() {
			d.t.Logf("CLUSTER NODES at %s:\n%s", d.addresses[i], textOf(d.addresses[i], "CLUSTER", "NODES"))
		}
	}
}

// cells returns a library's part of the report. A dash means that it has not worked again.
func (d *clientDrill) cells(l *drilledLibrary, channels bool) (row string) {
	for _, step := range d.steps {
		took, err := l.worksAfter(step.ended, channels)
		if err != nil {
			row += " | -"
			continue
		}
		row += fmt.Sprintf(" | %.1f", took.Seconds())
	}
	return row
}
