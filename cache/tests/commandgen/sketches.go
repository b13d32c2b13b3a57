package commandgen

import "duva/cache"

func init() {
	samplers["cuckoo"] = sampler{
		fill: func(g *Generator, key string, elements []string) []Command {
			capacity := itoa(4 + len(elements)/g.pick(1, 3))
			return []Command{append(Command{"cf.insert", key, "CAPACITY", capacity, "ITEMS"}, elements...)}
		},
		value: func(b *builder, a cache.Argument) string {
			if a.Name != "data" {
				return b.wordFor(a, map[string]string{
					"capacity": "8 100 5000", "bucketsize": "1 2 4", "maxiterations": "1 20 100", "expansion": "0 1 2",
				})
			}
			header := b.lastReply(Command{"cf.add", "key", "item"}, Command{"cf.scandump", "key", "0"})
			return string(header.List[1].Text)
		},
	}
	samplers["cms"] = sampler{
		fill: func(_ *Generator, key string, elements []string) []Command {
			add := Command{"cms.incrby", key}
			for _, item := range elements {
				add = append(add, item, "1")
			}
			return []Command{{"cms.initbydim", key, "200", "3"}, add}
		},
		value: func(b *builder, a cache.Argument) string {
			return b.wordFor(a, map[string]string{
				"width": "200 200 7", "depth": "3", "error": "0.01", "probability": "0.2", "increment": "0 1 2 900",
				"weight": "0 1 1 2 3 -1",
			})
		},
	}
	samplers["topk"] = sampler{
		fill: func(g *Generator, key string, elements []string) []Command {
			reserve := Command{"topk.reserve", key, itoa(1 + g.skewed(len(elements))), "50", "3", "0.9"}
			return []Command{reserve, append(Command{"topk.add", key}, elements...)}
		},
		value: func(b *builder, a cache.Argument) string {
			return b.wordFor(a, map[string]string{
				"topk": "1 3 50", "width": "2 50", "depth": "1 4", "decay": "0.5 0.9 1", "increment": "0 1 2 900",
			})
		},
	}
	samplers["tdigest"] = sampler{
		fill: func(g *Generator, key string, elements []string) []Command {
			add := Command{"tdigest.add", key}
			for range elements {
				add = append(add, g.degrees())
			}
			return []Command{{"tdigest.create", key}, add}
		},
		value: func(b *builder, a cache.Argument) string {
			if a.Name == "value" {
				return b.degrees()
			}
			return b.wordFor(a, map[string]string{
				"compression": "5 100 1000", "quantile": "0 0.01 0.5 0.9 1", "rank": "0 1 5 100",
				"low_cut_quantile": "0 0.2", "high_cut_quantile": "0.7 1",
			})
		},
	}
}

// wordFor picks one of the words that are listed for an argument's name. It returns "" if there are none.
func (b *builder) wordFor(a cache.Argument, lists map[string]string) string {
	if list := lists[a.Name]; list != "" {
		return b.word(list)
	}
	return ""
}
