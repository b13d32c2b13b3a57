package commandgen

import "duva/cache"

func init() {
	samplers["timeseries"] = sampler{fill: fillSeries, value: seriesValue}
}

const aggregators = "min max sum avg count first last range std.p std.s var.p var.s twa countnan countall"

// fillSeries creates a series that has a sample for each element, every 10 ms, and often a rule.
func fillSeries(g *Generator, key string, elements []string) []Command {
	add := Command{"ts.madd"}
	for i := range elements {
		add = append(add, key, itoa(10*i), g.sampleValue())
	}
	commands := []Command{{"ts.create", key, "DUPLICATE_POLICY", g.word("last sum max"), "LABELS", "site", g.word("ash elm")}}
	if other := g.keyOf("timeseries"); g.oneIn(2) {
		rule := Command{"ts.createrule", key, other, "AGGREGATION", g.word(aggregators), "50"}
		commands = append(commands, Command{"ts.create", other}, rule)
	}
	return append(commands, add)
}

func (g *Generator) sampleValue() string {
	return g.pick(itoa(g.skewed(1000)), itoa(g.skewed(100))+".25", "-0.1", "0.30000000000000004", "1e308", "nan")
}

func seriesValue(b *builder, a cache.Argument) string {
	time := func() string { return itoa(b.rand.IntN(15*b.size + 100)) }
	switch a.Name {
	case "timestamp":
		if b.oneIn(50) {
			return "*"
		}
		return time()
	case "from":
		return b.pick("-", time(), time())
	case "to":
		return b.pick("+", time())
	case "time", "align", "alignment":
		return time()
	case "retention":
		return b.pick("0", time())
	case "size":
		return b.word("48 4096")
	case "max-time-diff", "max-val-diff":
		return b.word("0 5")
	case "duration":
		return itoa(10 + b.skewed(1000))
	case "aggregator":
		return b.word(aggregators)
	case "aggregators":
		return b.word(aggregators + " min,max,twa")
	case "position":
		return b.word("- ~ +")
	case "label":
		return b.word("site unit")
	case "value":
		if a.Type == "string" {
			return b.word("ash elm")
		}
		return b.sampleValue()
	case "filter":
		return b.word("site=ash site=(ash,elm) site=elm unit!=ash")
	}
	return ""
}
