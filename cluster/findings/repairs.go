package findings

// Repairs describes the results of comparing a node's replicas with those on other nodes.
type Repairs struct {
	Digests int64 // shard digests that the node has started
	Rebuilt int64 // replicas that have been rebuilt

	// Each of these fields lists Raft groups, as in "the meta group, shards 0-3", or is "".
	Outvoted string // the local replica differs from the majority and is waiting to be rebuilt
	Disputed string // the replicas differ, and no majority agrees
	Recent   string // the local replica was rebuilt in the last hour
	Held     string // the local replica must be replaced, but cannot be saved to the set-aside folder first
	Stranded string // the cluster may have forgotten the local replica; only set along with SetAside

	SetAside string // names of the replica files in the set-aside folder of the data directory
}

// maxNameBytes limits the length of the list of file names in a finding. The rest is truncated.
const maxNameBytes = 300

var replicaSetAside = rule{id: "replica-set-aside", severity: Critical,
	when: "this node saved a replica to the set-aside folder in dir, because the cluster may be missing some of its " +
		"writes",
	advice: "If nodes were restored from older disks, upload the RDB files to /api/restore?skip (see recover.md in " +
		"the manual). Delete the files to clear this finding.",
	find: func(f *Facts, found func(string, string)) {
		if f.Cluster == nil || f.Cluster.Repairs.SetAside == "" {
			return
		}
		names := f.Cluster.Repairs.SetAside
		if len(names) > maxNameBytes {
			names = names[:maxNameBytes] + ".."
		}
		meaning := "These files in the data directory may hold the only copy of acknowledged writes: " + names + "."
		if stranded := f.Cluster.Repairs.Stranded; stranded != "" {
			meaning += " The same applies to the unused replicas of " + stranded + ", which only duva --recover can " +
				"read."
		}
		found("", meaning)
	}}

var replicaHeld = rule{id: "replica-held", severity: Critical,
	when: "a replica on this node may hold writes that the cluster is missing, and cannot be saved to the set-aside " +
		"folder in dir",
	advice: "Free up space in the data directory (dir): 2.2 times the size of this node's keys, plus 64 MB. " +
		"Alternatively, stop the node, move its data directory elsewhere, start it with an empty one, and extract " +
		"the keys with duva --recover (see recover.md in the manual).",
	find: func(f *Facts, found func(string, string)) {
		if f.Cluster != nil && f.Cluster.Repairs.Held != "" {
			found("", "This node may hold the only copy of acknowledged writes, so it will not replace its replicas "+
				"of "+f.Cluster.Repairs.Held+".")
		}
	}}

var replicasDiffer = rule{id: "replicas-differ", severity: Critical,
	when: "a shard's replicas hold different data, and no majority of them agrees",
	advice: "Start any nodes that are not responding. If all are running, run SAVE on each and compare the RDB " +
		"files. Then replace the nodes with wrong data one at a time, as you would after a disk failure.",
	find: func(f *Facts, found func(string, string)) {
		if f.Cluster != nil && f.Cluster.Repairs.Disputed != "" {
			found("", "Replicas have diverged and cannot be repaired, because no majority agrees. Clients may read "+
				"wrong values from "+f.Cluster.Repairs.Disputed+".")
		}
	}}

var replicaOutvoted = rule{id: "replica-outvoted", severity: Warning,
	when: "a replica on this node differs from the majority and is waiting to be rebuilt",
	advice: "Do not stop any node until the rebuild is done. A rebuild needs free disk space, and a repeated one is " +
		"delayed by up to 30 minutes. If this keeps happening, replace the machine.",
	find: func(f *Facts, found func(string, string)) {
		if f.Cluster != nil && f.Cluster.Repairs.Outvoted != "" {
			found("", "This node's replicas of "+f.Cluster.Repairs.Outvoted+" differ from the majority, and will not "+
				"serve clients until they are rebuilt.")
		}
	}}

var replicaRepaired = rule{id: "replica-repaired", severity: Warning,
	when: "a replica on this node differed from the majority and was rebuilt in the last hour",
	advice: "Test this machine's RAM. If it passes, report a bug. If there was enough disk space, the old data is in " +
		"the outvoted folder in dir; delete it when you are done.",
	find: func(f *Facts, found func(string, string)) {
		if f.Cluster != nil && f.Cluster.Repairs.Recent != "" {
			found("", "This node rebuilt its replicas of "+f.Cluster.Repairs.Recent+
				", which differed from the majority. Its clients may have read wrong values before the rebuild.")
		}
	}}
