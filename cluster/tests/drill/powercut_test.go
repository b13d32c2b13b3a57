//go:build processes

package drill

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"time"

	"github.com/stretchr/testify/require"

	"duva/resp/proctest"
)

// powerCut stops all machines at once. Two disks lose the last few writes, as fsync everysec allows. The machine whose
// disk has them boots last, after the others have continued.
func (a *application) powerCut() {
	if v := a.do(a.at(0), "CONFIG", "GET", "fsync"); string(v.List[1].Text) == "always" {
		return // no acknowledged write may be lost, so this would be a restore of old disks
	}
	late, early := a.nodes[0], a.nodes[1:]
	a.makeRoom()
	a.queue.push(batch, a.content(jobBytes))
	a.bull.withoutWorker(func() {
		a.bull.add(batch)
		a.bull.wait()
		proctest.Await(a.t, func() error { return a.lastSecond(late, early) })
		a.stop(syscall.SIGKILL, a.nodes...)
		for _, n := range early {
			require.NoError(a.t, os.RemoveAll(n.dir))
			require.NoError(a.t, os.Rename(n.synced(), n.dir))
		}
		for _, n := range a.nodes {
			n.machine = proctest.Boot(a.t, a.memoryBytes())
		}
		a.start(proctest.Await, early...)
	})
	a.warmUp()
	a.start(proctest.Await, late)
	a.warmUp()
	a.run(4 * cycle)
}

// synced returns the directory with the files that survive the power cut.
func (n *node) synced() string { return n.dir + ".synced" }

// lastSecond copies the idle disks of the early nodes, and then writes. It returns an error if no power cut could leave
// these copies: if a file has changed during the copy, or if they lack a vote or more than a second of writes.
func (s *site) lastSecond(late *node, early []*node) error {
	s.do(late, "WAITAOF", "1", "2", "0")
	<-time.After(time.Second) // the last keys of BullMQ expire
	terms, files := s.terms(), listFiles(early)
	for _, n := range early {
		if err := errors.Join(os.RemoveAll(n.synced()), os.CopyFS(n.synced(), os.DirFS(n.dir))); err != nil {
			return err
		}
	}
	began := time.Now()
	if listFiles(early) != files {
		return errors.New("the disks are not idle")
	}
	for range 5 {
		s.do(late, "INCR", "visitors")
	}
	if s.terms() != terms || time.Since(began) > time.Second {
		return errors.New("an election or a stall comes before each power cut")
	}
	return nil
}

var termField = regexp.MustCompile(`term=\d+`)

func (s *site) terms() (all string) {
	for _, n := range s.nodes {
		term := termField.FindString(n.info("replication", "shard0"))
		require.NotEmpty(s.t, term)
		all += term
	}
	return all
}

// listFiles returns a text that changes whenever a file of the nodes does.
func listFiles(nodes []*node) string {
	var list strings.Builder
	for _, n := range nodes {
		_ = filepath.Walk(n.dir, func(path string, info fs.FileInfo, err error) error {
			if err == nil { // otherwise the file has just been deleted
				fmt.Fprintln(&list, path, info.Size(), info.ModTime())
			}
			return nil
		})
	}
	return list.String()
}
