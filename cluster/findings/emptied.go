package findings

// EmptiedEvent is the kind of event recorded when shards lose their keys in a cluster with --storage memory.
const EmptiedEvent = "emptied"

func findEmptied(f *Facts, found func(string, string)) {
	if f.Cluster != nil && f.Cluster.Emptied != "" {
		found("", "In the last 10 minutes, a majority of the nodes that hold "+f.Cluster.named(f.Cluster.Emptied)+
			" failed, and all keys there were lost.")
	}
}
