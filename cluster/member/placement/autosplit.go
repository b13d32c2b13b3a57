package placement

// The acceptable range for the number of slots that a node leads, as a percentage of the mean.
const (
	minShare = 75
	maxShare = 115
)

// Outgrown returns the shards that must split before each node can lead about the same number of slots. It returns
// nothing until the cluster has more members than Topology.SizedFor. A split cannot be undone, so it also returns
// nothing while members are joining, leaving or not answering. A cluster with a single shard never splits
// automatically, because some features only work with one shard.
func Outgrown(in *Input) (shards []int) {
	t := in.Topology
	layout, present, nodes := t.Layout(), t.Present(), len(t.Members)
	if !in.Even || len(in.Silent) > 0 || nodes <= t.SizedFor || len(present) == 1 {
		return nil
	}
	for i := range t.Members {
		if t.Members[i].Draining {
			return nil
		}
	}
	wanted := layout.Fraction(present[0])
	for _, shard := range present {
		wanted = min(wanted, layout.Fraction(shard))
	}
	for !sharesEvenly(wanted, nodes) {
		wanted *= 2
	}
	for _, shard := range present {
		if layout.Fraction(shard) < wanted && !t.Shards[shard].Splitting && t.CheckSplit(shard) == "" {
			shards = append(shards, shard)
		}
	}
	return shards
}

func sharesEvenly(shards, nodes int) bool {
	minShards, maxShards := shards/nodes, (shards+nodes-1)/nodes
	return 100*minShards*nodes >= minShare*shards && 100*maxShards*nodes <= maxShare*shards
}
