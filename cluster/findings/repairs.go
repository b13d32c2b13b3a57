package findings

// Repairs describes the results of comparing the replicas of a node with those of the others.
type Repairs struct {
	Digests int64 // of shards that the node has begun
	Rebuilt int64 // replicas

	// Names of groups, such as "the meta group, shards 0-3", or "".
	Outvoted string // their replicas here differ from the majority, and wait to be rebuilt
	Disputed string // their replicas differ, and no majority agrees
	Recent   string // their replicas here were rebuilt within the last hour
	Held     string // their replicas here must be replaced, but cannot be set aside
	Stranded string // the cluster may have forgotten their replicas here

	SetAside string // the names of the files in dir with replicas that were set aside
}

// mostNameBytes limits the names of files in a finding. The rest is left out.
const mostNameBytes = 300

var replicaSetAside = rule{id: "replica-set-aside", severity: Critical,
	when: "this node has saved a replica to set-aside in dir, because the cluster may lack some of its writes",
	advice: "If nodes were restored from older disks, upload the RDB files to /api/restore?skip: see the page " +
		"Recover of the manual. This finding ends when you delete the files.",
	find: func(f *Facts, found func(string, string)) {
		if f.Cluster == nil || f.Cluster.Repairs.SetAside == "" {
			return
		}
		names := f.Cluster.Repairs.SetAside
		if len(names) > mostNameBytes {
			names = names[:mostNameBytes] + ".."
		}
		meaning := "These files in dir may have the only copy of acknowledged writes: " + names + "."
		if stranded := f.Cluster.Repairs.Stranded; stranded != "" {
			meaning += " So may the unused replicas of " + stranded + ": only duva --recover reads them."
		}
		found("", meaning)
	}}

var replicaHeld = rule{id: "replica-held", severity: Critical,
	when: "a replica on this node may have writes that the cluster lacks, and cannot be saved to set-aside in dir",
	advice: "Make room in dir for 2.2 times the keys of this node and 64 MB. Or stop the node, move its dir away, " +
		"start it with an empty one, and get the keys with duva --recover: see the page Recover of the manual.",
	find: func(f *Facts, found func(string, string)) {
		if f.Cluster != nil && f.Cluster.Repairs.Held != "" {
			found("", "This node may have the only copy of acknowledged writes, so it does not replace its "+
				"replicas of "+f.Cluster.Repairs.Held+".")
		}
	}}

var replicasDiffer = rule{id: "replicas-differ", severity: Critical,
	when: "the replicas of a shard have different keys, and no majority of them agrees",
	advice: "Start the nodes that do not answer. If all run, send SAVE to each and compare the RDB files. " +
		"Then replace the wrong nodes one at a time, as after the loss of a disk.",
	find: func(f *Facts, found func(string, string)) {
		if f.Cluster != nil && f.Cluster.Repairs.Disputed != "" {
			found("", "Replicas differ, and none is repaired, because no majority agrees. "+
				"Clients may read wrong values from "+f.Cluster.Repairs.Disputed+".")
		}
	}}

var replicaOutvoted = rule{id: "replica-outvoted", severity: Warning,
	when: "a replica on this node differs from the majority, and waits to be rebuilt",
	advice: "Stop no node meanwhile. Repeated repairs wait for up to 30 minutes, and all need room on the disks. " +
		"If this recurs, replace the machine.",
	find: func(f *Facts, found func(string, string)) {
		if f.Cluster != nil && f.Cluster.Repairs.Outvoted != "" {
			found("", "Until they are rebuilt, no client uses this node's replicas of "+f.Cluster.Repairs.Outvoted+".")
		}
	}}

var replicaRepaired = rule{id: "replica-repaired", severity: Warning,
	when: "a replica on this node has differed from the majority, and was rebuilt within an hour",
	advice: "Test the memory of this machine. If it is sound, report a bug. " +
		"The directory outvoted in dir has the old content if there was room; delete it afterwards.",
	find: func(f *Facts, found func(string, string)) {
		if f.Cluster != nil && f.Cluster.Repairs.Recent != "" {
			found("", "This node has rebuilt its replicas of "+f.Cluster.Repairs.Recent+
				", which differed from the majority. Its clients may have read wrong values before.")
		}
	}}
