package commandgen

import "duva/cache"

func init() {
	samplers["bloom"] = sampler{
		fill: func(_ *Generator, key string, elements []string) []Command {
			return []Command{append(Command{"bf.madd", key}, elements...)}
		},
		value: func(b *builder, a cache.Argument) string {
			if a.Name != "data" {
				return ""
			}
			header := b.lastReply(Command{"bf.add", "key", "item"}, Command{"bf.scandump", "key", "0"})
			return string(header.List[1].Text)
		},
	}
}
