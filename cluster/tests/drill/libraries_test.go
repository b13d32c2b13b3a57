//go:build processes

package drill

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"duva/resp/proctest"
)

// libraries has the directories of the installed libraries.
type libraries struct{ bullMQ, dramatiq string }

func installLibraries(t *testing.T) libraries {
	return libraries{
		bullMQ: install(t, "npm install --no-save --no-audit --prefer-offline --prefix",
			"bullmq@6.9.14", "ioredis@6.2.0"),
		dramatiq: install(t, "python3 -m pip install --quiet --target", "dramatiq==2.2.1", "redis==8.2.1"),
	}
}

// install runs a command with a directory and some packages as its last arguments, and returns the directory. That
// stays in the user's cache directory, because the installation can take longer than the drill.
func install(t *testing.T, command string, packages ...string) string {
	cache, err := os.UserCacheDir()
	require.NoError(t, err)
	dir := filepath.Join(cache, "duva-libraries", strings.Join(packages, "+"))
	complete := filepath.Join(dir, "complete")
	if _, err := os.Stat(complete); err == nil {
		return complete
	}
	require.NoError(t, os.MkdirAll(dir, 0o755))
	partial, err := os.MkdirTemp(dir, "partial")
	require.NoError(t, err)
	defer os.RemoveAll(partial)
	args := slices.Concat(strings.Fields(command), []string{partial}, packages)
	if out, err := exec.Command(args[0], args[1:]...).CombinedOutput(); err != nil {
		proctest.Missing(t, packages[0], fmt.Sprintf("%v: %v: %s", args, err, out))
	}
	if err := os.Rename(partial, complete); err != nil {
		require.DirExists(t, complete, "%v", err) // another run may have been faster
	}
	return complete
}

// libraryQueue gives orders to a program in testdata, which carries them out one after the other.
type libraryQueue struct {
	*site
	name            string
	added, lost     count
	orders, reports *os.File
	decoder         *json.Decoder
	open            int  // orders whose reports are unread
	blocked         bool // its connections may lead to a paused node, so settle must not wait
}

func startBullMQ(s *site, dir string) *libraryQueue {
	q := &libraryQueue{site: s, name: "BullMQ", added: bullJobs, lost: lostBullJobs}
	q.start(exec.Command("node", "testdata/bullmq.js", s.balancer.Address, outage.String()),
		"NODE_PATH="+filepath.Join(dir, "node_modules"))
	return q
}

func startDramatiq(s *site, dir string) *libraryQueue {
	q := &libraryQueue{site: s, name: "Dramatiq", added: dramatiqJobs, lost: lostDramatiqJobs}
	q.start(exec.Command("python3", "testdata/dramatiq_queue.py", s.balancer.Address), "PYTHONPATH="+dir)
	return q
}

// start starts the program with a further variable in its environment. Its last argument is its patience.
func (q *libraryQueue) start(cmd *exec.Cmd, variable string) {
	input, orders, err := os.Pipe()
	require.NoError(q.t, err)
	defer input.Close()
	reports, output, err := os.Pipe()
	require.NoError(q.t, err)
	defer output.Close()
	q.t.Cleanup(func() {
		orders.Close()
		reports.Close()
	})
	cmd.Args = append(cmd.Args, strconv.FormatInt(proctest.Patience.Milliseconds()/2, 10))
	cmd.Env, cmd.Stdin, cmd.ExtraFiles = append(os.Environ(), variable), input, []*os.File{output}
	proctest.Start(q.t, cmd)
	q.orders, q.reports, q.decoder = orders, reports, json.NewDecoder(reports)
}

func (q *libraryQueue) order(line string) {
	_, err := fmt.Fprintln(q.orders, line)
	require.NoError(q.t, err)
	q.open++
}

// wait waits until all orders are carried out, and counts what they report.
func (q *libraryQueue) wait() {
	for ; q.open > 0; q.open-- {
		var report struct {
			Added        int
			Lost, Errors []string
		}
		require.NoError(q.t, q.reports.SetReadDeadline(time.Now().Add(3**proctest.Patience)))
		require.NoError(q.t, q.decoder.Decode(&report), "%s does not answer", q.name)
		q.tally.add(q.added, report.Added)
		for _, text := range report.Lost {
			q.tally.harm(q.lost, text)
		}
		for _, text := range report.Errors {
			q.tally.harm(failures, q.name+": "+text)
		}
	}
}

// add begins to add jobs. Most of those of BullMQ have a short delay.
func (q *libraryQueue) add(n int) { q.order("add " + strconv.Itoa(n)) }

// withoutWorker stops the worker while a function runs.
func (q *libraryQueue) withoutWorker(meanwhile func()) {
	q.order("rest")
	q.wait()
	meanwhile()
	q.order("work")
	q.wait()
}

// settle waits until all jobs have run or are lost.
func (q *libraryQueue) settle() {
	if !q.blocked {
		q.order("settle")
		q.wait()
	}
}
