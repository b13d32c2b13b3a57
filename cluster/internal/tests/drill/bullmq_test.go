//go:build processes

package drill

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"duva/resp/proctest"
)

var packages = []string{"bullmq@6.9.0", "ioredis@5.10.0"}

// installBullMQ returns the directory of the libraries. It stays in the user's cache directory, because the
// installation can take longer than the drill.
func installBullMQ(t *testing.T) string {
	cache, err := os.UserCacheDir()
	require.NoError(t, err)
	dir := filepath.Join(cache, "duva-libraries", strings.Join(packages, "+"))
	modules := filepath.Join(dir, "node_modules")
	if _, err := os.Stat(modules); err == nil {
		return modules
	}
	require.NoError(t, os.MkdirAll(dir, 0o755))
	partial, err := os.MkdirTemp(dir, "partial")
	require.NoError(t, err)
	defer os.RemoveAll(partial)
	install := exec.Command("npm", "install", "--no-save", "--no-audit", "--prefer-offline", "--prefix", partial)
	install.Args = append(install.Args, packages...)
	if out, err := install.CombinedOutput(); err != nil {
		proctest.Missing(t, "BullMQ", fmt.Sprintf("%v: %v: %s", install, err, out))
	}
	if err := os.Rename(filepath.Join(partial, "node_modules"), modules); err != nil {
		require.DirExists(t, modules, "%v", err) // another run may have been faster
	}
	return modules
}

// bullQueue gives orders to testdata/bullmq.js, which carries them out one after the other.
type bullQueue struct {
	*site
	orders, reports *os.File
	decoder         *json.Decoder
	open            int  // orders whose reports are unread
	blocked         bool // its connections may lead to a paused node, so settle must not wait
}

func startBullMQ(s *site, libraries string) *bullQueue {
	input, orders, err := os.Pipe()
	require.NoError(s.t, err)
	defer input.Close()
	reports, output, err := os.Pipe()
	require.NoError(s.t, err)
	defer output.Close()
	s.t.Cleanup(func() {
		orders.Close()
		reports.Close()
	})
	cmd := exec.Command("node", "testdata/bullmq.js", s.balancer.Address, outage.String(),
		strconv.FormatInt(proctest.Patience.Milliseconds()/2, 10))
	cmd.Env, cmd.Stdin, cmd.ExtraFiles = append(os.Environ(), "NODE_PATH="+libraries), input, []*os.File{output}
	proctest.Start(s.t, cmd)
	return &bullQueue{site: s, orders: orders, reports: reports, decoder: json.NewDecoder(reports)}
}

func (q *bullQueue) order(line string) {
	_, err := fmt.Fprintln(q.orders, line)
	require.NoError(q.t, err)
	q.open++
}

// wait waits until all orders are carried out, and counts what they report.
func (q *bullQueue) wait() {
	for ; q.open > 0; q.open-- {
		var report struct {
			Added        int
			Lost, Errors []string
		}
		require.NoError(q.t, q.reports.SetReadDeadline(time.Now().Add(3**proctest.Patience)))
		require.NoError(q.t, q.decoder.Decode(&report), "BullMQ does not answer")
		q.tally.add(bullJobs, report.Added)
		for _, text := range report.Lost {
			q.tally.harm(lostBullJobs, text)
		}
		for _, text := range report.Errors {
			q.tally.harm(failures, "BullMQ: "+text)
		}
	}
}

// add begins to add jobs, most of them with a short delay.
func (q *bullQueue) add(n int) { q.order("add " + strconv.Itoa(n)) }

// withoutWorker stops the worker while a function runs.
func (q *bullQueue) withoutWorker(meanwhile func()) {
	q.order("rest")
	q.wait()
	meanwhile()
	q.order("work")
	q.wait()
}

// settle waits until all jobs have run or are lost.
func (q *bullQueue) settle() {
	if !q.blocked {
		q.order("settle")
		q.wait()
	}
}
