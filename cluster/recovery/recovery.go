package recovery

import (
	"cmp"
	"fmt"
	"io"
	"math"
	"runtime/debug"
	"time"

	"duva/cache"
	"duva/cluster/acl"
	"duva/cluster/level/downgrade"
	"duva/cluster/node"
	"duva/cluster/topology"
	"duva/config"
	"duva/persist"
	"duva/persist/vfs"
)

// Job describes one run of --recover.
type Job struct {
	Config *config.Config // Config.Recovery has the flags; the rest stands in for the servers' settings
	Users  *acl.Users     // the users defined in Config

	// Member reads the files next to a cluster node's log. On error, it still returns what it could read.
	Member func(vfs.Disk, persist.Identity) (Member, error)

	// CheckLevel returns an error if the log in a directory needs a newer release.
	CheckLevel func(dir string, disk vfs.Disk) error

	Report, Progress io.Writer
}

// Member holds the contents of the files next to a cluster node's log.
type Member struct {
	node.Shape                   // Databases may be 0
	Texts      topology.Topology // only the topology.Texts fields are set
	Restoring  bool              // the cluster had not finished restoring its backup
}

const (
	never cache.Millis = math.MaxInt64

	// garbagePercent is the GOGC value. It keeps the process close to the size of one shard. Keys contain few pointers,
	// so collections are cheap.
	garbagePercent = 20
)

// recovery is the state of a Job.
type recovery struct {
	Job
	report
	progress progress
	until    cache.Millis
	dirs     []*directory
	shape    node.Shape
	setup    setup

	databasesKnown bool // shape.Databases came from the files
}

// Run writes the RDB file, its manifest and the report. complete is false if slots are missing or files are damaged.
func Run(job Job) (complete bool, err error) {
	defer debug.SetGCPercent(debug.SetGCPercent(garbagePercent))
	flags := job.Config.Recovery
	r := &recovery{Job: job, until: never, progress: progress{to: job.Progress}}
	if !flags.Until.IsZero() {
		r.until = flags.Until.UnixMilli()
	}
	out, err := createOutput(flags.Out, flags.From)
	if err != nil {
		return false, err
	}
	defer out.close()
	defer r.closeDirectories()
	if err := r.openDirectories(flags.From); err != nil {
		return false, err
	}
	if r.dirs[0].archive == nil {
		err = r.copyDump(r.dirs[0], out)
	} else {
		err = r.replayLogs(out)
	}
	if err == nil {
		err = r.applyDumpFormat(out)
	}
	if err != nil {
		return false, err
	}
	r.progress.begin("finalizing " + flags.Out)
	if err := out.commit(r.keys(), r.manifestSetup(), r.dirs[0].path); err != nil {
		return false, fmt.Errorf("write %s: %w", flags.Out, err)
	}
	r.note("Only the owner can read the file and its manifest: make sure that the new servers' user owns both.")
	r.print(job.Report, out.path)
	return len(r.problems) == 0, nil
}

// replayLogs writes the index and function definitions, and then the keys of all shards.
func (r *recovery) replayLogs(out *output) error {
	r.readSetup()
	if err := downgrade.Check(r.setup.cluster.Level); err != nil {
		return fmt.Errorf("the cluster in %s cannot be recovered: %w", r.dirs[0].path, err)
	}
	r.databasesKnown = r.shape.Databases != 0
	r.shape.Databases = cmp.Or(r.shape.Databases, r.Config.Databases)
	p := &planner{until: r.until, histories: r.histories()}
	if r.shape.Shards > 0 {
		p.layout = r.setup.cluster.Layout()
	}
	r.progress.begin("reading the write-ahead logs")
	p.read(r.readEntries)
	plans, earliest := p.planAll()
	if earliest != 0 {
		return r.outOfReach(earliest)
	}
	if err := out.begin(r.header(time.Now().UnixMilli())); err != nil {
		return err
	}
	for i, plan := range plans {
		r.progress.begin(fmt.Sprintf("recovering slots %s (shard %d of %d)", plan.slots, i+1, len(plans)))
		if err := r.recoverShard(plan, out); err != nil {
			return err
		}
	}
	if standalone := r.shape.Shards == 0; standalone && len(r.problems) > 0 {
		r.mentionDump(r.dirs[0])
	}
	return nil
}

func (r *recovery) outOfReach(earliest cache.Millis) error {
	return fmt.Errorf("the files no longer go back to this --until time: the earliest later time that can be "+
		"recovered is %s; for older data, restore a backup", FormatTime(earliest))
}
