package findings

// EmptiedEvent is the kind of the event that shards of a cluster in memory have lost their keys.
const EmptiedEvent = "emptied"

func findEmptied(f *Facts, found func(string, string)) {
	if f.Cluster != nil && f.Cluster.Emptied != "" {
		found("", "These shards have lost the majority of their nodes within the last 10 minutes, and all their keys with it: "+f.Cluster.Emptied+".")
	}
}
