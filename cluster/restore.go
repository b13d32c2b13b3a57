package cluster

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"duva/cluster/findings"
	"duva/cluster/internal/level"
	"duva/cluster/internal/memberstate/shareddefs"
	"duva/cluster/internal/storage/datadir"
	"duva/cluster/node"
	"duva/cluster/topology"
	"duva/persist/vfs"
)

// A new cluster may begin with a dump that is too large for one node, where a takeover would put all keys. A restore
// lets the cluster form first, and then one member, the restorer, sends each key to its shard. A text in
// topology.Topology.Door keeps clients out meanwhile:
//
//  1. The founder stores the text before it accepts a member, so no member can miss it. Then it deletes foundingMark.
//  2. The restorer writes the keys, and its progress into the text. After a restart it begins again.
//  3. It notes the end in the text, and all nodes serve clients.
//
// The meta group confirms a report before each attempt. So a node with an old copy of the text overwrites no key.

// restoreText is the name of that text.
const restoreText = "restore"

const (
	mostProblemBytes = 850      // the rest is cut off, so that the text fits the topology
	largeDumpBytes   = 64 << 20 // for a node without maxmemory
)

// restoreMark is the content of restoreText.
type restoreMark struct {
	findings.Restore
	restorer string // its id
}

func (r restoreMark) change() []topology.TextChange {
	body := fmt.Sprintln(r.restorer, r.Began, r.Ended, r.Done, r.Bytes) + r.Problem[:min(len(r.Problem), mostProblemBytes)]
	return []topology.TextChange{{Text: topology.Text{Name: restoreText, Body: body}}}
}

func parseRestoreMark(body string) (r restoreMark) {
	body, r.Problem, _ = strings.Cut(body, "\n")
	_, _ = fmt.Sscan(body, &r.restorer, &r.Began, &r.Ended, &r.Done, &r.Bytes) // only change writes the text
	return r
}

// restoring is this node's part in a restore.
type restoring struct {
	mark    restoreMark // zero: the cluster has not begun with a restore
	founds  bool        // this node has yet to complete step 1
	started bool        // it has called Ports.Restore
}

// begin makes this node the restorer of the cluster that it creates, and keeps clients out.
func (r *restoring) begin(m *Member) {
	r.founds = true
	r.mark = restoreMark{findings.Restore{Began: m.sys.NowMillis()}, idText(m.self.Load().Node)}
	m.Node.ShowRestore(r.mark.Restore)
}

// learn puts restoreText in force, if it is among the texts.
func (r *restoring) learn(n *node.Node, texts []topology.Text) {
	for _, t := range texts {
		if t.Name == restoreText {
			r.mark = parseRestoreMark(t.Body)
			n.ShowRestore(r.mark.Restore)
		}
	}
}

// leave forgets the restore of the cluster that this node leaves.
func (r *restoring) leave(n *node.Node) {
	*r = restoring{}
	n.ShowRestore(findings.Restore{})
}

// restoresDump reports whether the cluster that this node creates gets its dump by a restore, and not by a takeover.
func (a *memberActor) restoresDump() bool {
	m, founders := a.m, a.firstCopies.Founders()
	switch {
	case m.ports.Restore == nil || cmp.Or(a.join.commonLevel, Level) < level.Restores:
		return false
	case a.join.fetched && m.fileSize(datadir.Manifest) > 0:
		return true
	case founders < 2 || len(m.cfg.Origins) > 0: // only a takeover keeps the values with write behind
		return false
	case m.cfg.MaxMemory <= 0:
		return m.fileSize(m.cfg.DBFilename) > largeDumpBytes
	}
	// The file is compressed, so even a short one may have more keys than one node holds.
	return founders > m.cfg.FirstFactor(founders) || m.fileSize(m.cfg.DBFilename) > m.cfg.MaxMemory/4
}

// fileSize returns the length of a file, or 0 if it cannot be read.
func (m *Member) fileSize(name string) int64 {
	f, err := m.ports.Disk.Open(name, vfs.Read)
	if err != nil {
		return 0
	}
	defer f.Close()
	size, _ := f.Size()
	return size
}

// keepRestore takes the next step of a restore. After a failed edit, a later beat tries again.
func (a *memberActor) keepRestore() {
	r := &a.restore
	switch {
	case !r.mark.Running() || r.started || a.edits.Busy() || a.topo.Member(a.self()) == nil:
	case r.founds:
		a.queueEdit(ownEdit(shareddefs.Demands, r.mark.change, a.endFounding))
	case a.restores() && a.m.ports.Restore != nil:
		r.started = true
		a.m.ports.Restore()
	case a.groups.LeadsMeta() && a.replaceRestorer() != nil && !a.m.hasDump(): // a dump of this node has other keys
		a.queueEdit(ownEdit(shareddefs.Demands, a.replaceRestorer, func(error) {}))
	}
}

// endFounding completes step 1, unless the text could not be stored.
func (a *memberActor) endFounding(unstored error) {
	if unstored != nil {
		return
	}
	err := a.m.founded()
	if err != nil {
		a.m.ports.Stop(fmt.Errorf("cannot create the cluster: %w", err))
		return
	}
	a.life.takesOver, a.restore.founds = false, false
}

// restores reports whether this node is the restorer of a running restore.
func (a *memberActor) restores() bool {
	return a.restore.mark.Running() && a.restore.mark.restorer == idText(a.self()) && !a.life.forgotten
}

// replaceRestorer returns the change that makes this node the restorer if the cluster has removed the last one, as
// after the loss of its disk. Otherwise it returns nil.
func (a *memberActor) replaceRestorer() []topology.TextChange {
	mark := a.restore.mark
	isRestorer := func(m topology.Member) bool { return idText(m.ID) == mark.restorer }
	if !mark.Running() || slices.ContainsFunc(a.topo.Members, isRestorer) {
		return nil
	}
	mark.restorer = idText(a.self())
	return mark.change()
}

// ReportRestore tells all nodes the state of the restore that Ports.Restore has asked for. It calls done once, on any
// goroutine. Without an error, restores reports whether this node was still the restorer.
func (m *Member) ReportRestore(r findings.Restore, done func(restores bool, err error)) {
	m.certainly(answered{func(a *memberActor) {
		restores := false
		report := func() []topology.TextChange {
			restores = a.restores()
			if !restores {
				return nil
			}
			return restoreMark{r, a.restore.mark.restorer}.change()
		}
		a.queueEdit(ownEdit(shareddefs.Demands, report, func(err error) { done(restores, err) }))
	}})
}

// Factor returns the replication factor of the cluster.
func (m *Member) Factor() int { return m.view.Load().Topology.Factor }

// Settled tells done, on any goroutine, whether the nodes have joined, and no shard is about to split or move.
func (m *Member) Settled(done func(bool)) {
	m.certainly(answered{func(a *memberActor) {
		done(!a.firstCopies.Pending() && a.moveFacts().AtRest(m.Node.Config().AutoSplit, len(m.cfg.Join)))
	}})
}

// fetchesBackup reports whether the creation of the cluster has to wait for the backup of restore-from, and begins to
// fetch it. Only the node that is about to create the cluster does so, because all wait if several have a dump. Its
// claim keeps the others waiting. Afterwards it asks them again, because their answers are old by then.
func (a *memberActor) fetchesBackup() bool {
	m := a.m
	if m.cfg.Backup.RestoreFrom == "" || m.ports.FetchBackup == nil || a.join.fetched {
		return false
	}
	a.join.fetched, a.discovery.Claims, a.join.why = true, true, "it fetches the backup of restore-from"
	a.publish()
	m.ports.FetchBackup(func(err error) {
		if err != nil {
			m.ports.Stop(err)
			return
		}
		m.certainly(answered{func(a *memberActor) {
			a.join.why = ""
			a.lookForCluster()
		}})
	})
	return true
}
