package restore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"duva/cluster/findings"
	"duva/cluster/netio/outbound"
)

// Cluster is the node's cluster. Its methods are documented on cluster.Member.
type Cluster interface {
	Factor() int
	Settled(done func(bool))
	ReportRestore(r findings.Restore, done func(restores bool, err error))
}

const (
	pollPeriod   = 100 * time.Millisecond
	reportPeriod = time.Second
	settleTime   = time.Minute      // after this, the restore starts even if a node is missing or a shard can't move
	maxPause     = 30 * time.Second // the longest delay between attempts
)

// job is a cluster restore in progress.
type job struct {
	*Restorer
	abandon  context.CancelFunc // cancels the job when this node is no longer the restorer
	state    findings.Restore
	reported time.Time
	reached  int64 // the most bytes that any attempt has restored

	prepared bool     // prepare has succeeded; a retry skips it, to keep any settings that an operator has fixed
	doubts   []string // warnings from prepare
}

// Run restores the cluster. It retries until it succeeds or ctx is done, because an operator can fix the cause of a
// failure while the nodes are running, and clients must not see a partial data set.
func (r *Restorer) Run(ctx context.Context) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	j := &job{Restorer: r, abandon: cancel, state: findings.Restore{Began: r.Node.Now()}}
	for pause := time.Second; j.report(ctx); pause = min(2*pause, maxPause) {
		missing, err := j.attempt(ctx)
		if ctx.Err() != nil {
			return
		}
		if err == nil {
			j.end(ctx, missing)
			return
		}
		r.Log.Error("the restore failed and will be retried", "error", err, "in", pause)
		j.state.Problem, j.state.Done = err.Error(), 0
		j.report(ctx)
		outbound.Sleep(ctx, pause)
	}
}

func (j *job) attempt(ctx context.Context) (missing []string, err error) {
	file, err := j.openDump(ctx)
	if err != nil {
		return nil, fmt.Errorf("the node that runs the restore needs the RDB file: %w", err)
	}
	defer file.Close()
	size, err := file.Seek(0, io.SeekEnd)
	if err == nil && !j.prepared {
		err = j.prepare(ctx)
	}
	if err != nil {
		return nil, err
	}
	j.settle(ctx)
	j.state.Bytes, j.state.Began = size, j.Node.Now()
	if !j.report(ctx) {
		return nil, ctx.Err()
	}
	j.Log.Info("restoring the keys", "file", file.Name(), "bytes", size)
	return j.Fill(ctx, io.NewSectionReader(file, 0, size), func(done int64) {
		if done > j.reached { // we got further than before, so the last failure's cause is gone
			j.reached, j.state.Problem = done, ""
		}
		if time.Since(j.reported) < reportPeriod {
			return
		}
		if 10*done/size > 10*j.state.Done/size {
			j.Log.Info("still restoring", "percent", 100*done/size)
		}
		j.state.Done = done
		j.report(ctx)
	})
}

// openDump opens the RDB file. It fetches the file if it is missing, as when this node has taken over the restore.
func (j *job) openDump(ctx context.Context) (*os.File, error) {
	path := filepath.Join(j.Config.Dir, j.Config.DBFilename)
	_, err := os.Stat(path)
	if errors.Is(err, fs.ErrNotExist) {
		err = Fetch(ctx, j.Config, false, j.Log)
	}
	if err != nil {
		return nil, err
	}
	return os.Open(path)
}

// prepare restores the replication factor and sharded mode (see restoreShape), the users and the settings from the
// manifest. It waits for the nodes to join first, because they may need the current passwords to do so.
func (j *job) prepare(ctx context.Context) error {
	choice, err := readChoice(j.Config)
	if err != nil {
		return err
	}
	j.settle(ctx)
	err = j.restoreShape(ctx, choice.Setup)
	if err != nil {
		return err
	}
	j.settle(ctx)
	choice.Setup.Users = j.usersToRestore(choice.Setup)
	refused, err := j.restoreSetup(ctx, choice.Setup)
	j.prepared, j.doubts = err == nil, append([]string{choice.Doubt}, refused...)
	return err
}

// settle waits up to settleTime for the shards to be placed on their nodes.
func (j *job) settle(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, settleTime)
	defer cancel()
	for settled := false; !settled && outbound.Sleep(ctx, pollPeriod); {
		answer := make(chan bool, 1)
		j.Cluster.Settled(func(is bool) { answer <- is })
		select {
		case settled = <-answer:
		case <-ctx.Done():
		}
	}
}

// end marks the restore as finished, which lets the cluster serve clients.
func (j *job) end(ctx context.Context, missing []string) {
	j.state.Done, j.state.Ended = j.state.Bytes, j.Node.Now()
	j.state.Problem = j.conclude(slices.Concat(missing, j.doubts))
	if j.report(ctx) {
		_ = removeChoice(j.Config) // the cluster never reads it again
	}
}

// report waits until the cluster has stored the job's state. It returns false if the job is canceled first.
func (j *job) report(ctx context.Context) bool {
	for {
		result := make(chan error, 1)
		j.Cluster.ReportRestore(j.state, func(restores bool, err error) {
			if err == nil && !restores {
				j.abandon()
			}
			result <- err
		})
		select {
		case err := <-result:
			if err == nil || !outbound.Sleep(ctx, pollPeriod) {
				j.reported = time.Now()
				return ctx.Err() == nil
			}
		case <-ctx.Done():
			return false
		}
	}
}
