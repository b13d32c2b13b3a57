package findings

// EmptiedEvent is the kind of the event that shards of a cluster in memory have lost their keys.
const EmptiedEvent = "emptied"

func findEmptied(f *Facts, found func(string, string)) {
	if f.Cluster != nil && f.Cluster.Emptied != "" {
		found("", "Within the last 10 minutes, most nodes of "+f.Cluster.named(f.Cluster.Emptied)+
			" have failed, and all keys there were lost.")
	}
}
