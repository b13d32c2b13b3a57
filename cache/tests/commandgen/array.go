package commandgen

func init() {
	samplers["array"] = sampler{
		fill: func(_ *Generator, key string, elements []string) []Command {
			return []Command{append(Command{"arinsert", key}, elements...)}
		},
	}
}
