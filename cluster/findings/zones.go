package findings

import "strings"

// Zones describes how the replicas are spread over availability zones. It is zero if no member has a zone.
type Zones struct {
	Needed  []NeededZone
	Without []string // addresses of the members that have no zone
	Ignored bool     // this node has a zone, but the level of the cluster is too low for zones
}

// NeededZone is a zone without which some shards have no majority.
type NeededZone struct {
	Name   string
	Shards string // as in Cluster.Leaderless
}

func findNeededZones(f *Facts, found func(string, string)) {
	if f.Cluster == nil {
		return
	}
	for _, zone := range f.Cluster.Zones.Needed {
		found(zone.Name, "A failure of the zone "+zone.Name+" would stop "+f.Cluster.named(zone.Shards)+
			", because most votes are there.")
	}
}

func findUnknownZones(f *Facts, found func(string, string)) {
	switch {
	case f.Cluster == nil:
	case f.Cluster.Zones.Ignored:
		found("", "The cluster places replicas without regard to zones, because its level is below 4.")
	case len(f.Cluster.Zones.Without) > 0:
		found("", "These nodes have no zone, so each of them counts as a zone of its own: "+strings.Join(f.Cluster.Zones.Without, ", ")+".")
	}
}
