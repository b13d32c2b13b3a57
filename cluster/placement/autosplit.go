package placement

// The shares of the slots that a node may lead, in percent of the mean.
const (
	leastShare = 75
	mostShare  = 115
)

// Outgrown returns the shards that have to split before each node can lead about the same number of slots.
// A split cannot be undone, so it returns none while members come or go. A single shard has features that several
// lack, and never splits by itself.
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
	least, most := shards/nodes, (shards+nodes-1)/nodes
	return 100*least*nodes >= leastShare*shards && 100*most*nodes <= mostShare*shards
}
