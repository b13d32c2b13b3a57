package findings

// Repairs describes the results of comparing the replicas of a node with those of the others.
type Repairs struct {
	Digests int64 // of shards that the node has begun
	Rebuilt int64 // replicas

	// Names of groups, such as "the meta group, shards 0-3", or "".
	Outvoted string // their replicas here differ from the majority, and wait to be rebuilt
	Disputed string // their replicas differ, and no majority agrees
	Recent   string // their replicas here were rebuilt within the last hour
}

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
