package commandgen

import (
	"encoding/binary"
	"math"

	"duva/cache"
)

// vectorDim is the number of dimensions of generated vectors, except in long argument lists.
const vectorDim = 6

func init() {
	samplers["vectorset"] = sampler{
		fill: func(g *Generator, key string, elements []string) (commands []Command) {
			quantization := g.pick("Q8", "Q8", "Q8", "NOQUANT", "BIN")
			for _, name := range elements {
				commands = append(commands,
					Command{"vadd", key, "FP32", g.vector(), name, quantization, "SETATTR", g.attributes()})
			}
			return commands
		},
		value: func(b *builder, a cache.Argument) string {
			switch a.Name {
			case "blob":
				return b.vector()
			case "num":
				if b.series == nil {
					b.repeats = vectorDim
				}
				return itoa(b.repeats)
			case "value":
				return itoa(b.rand.IntN(7) - 3)
			case "dim":
				return "3"
			case "links":
				return b.word("16 16 16 4")
			case "effort", "filter-effort":
				return b.word("1 100 1000")
			case "delta":
				return b.word("0.01 0.3 1")
			case "attributes":
				return b.attributes()
			case "expression":
				return b.pick(".n < 5", ".n % 2 == 1 and 'a' in .tags", ".missing", ".n >")
			case "start":
				return b.pick("-", "["+b.element(), "("+b.element())
			case "end":
				return b.pick("+", "["+b.element(), "("+b.element())
			}
			return ""
		},
	}
}

// vector returns an FP32 blob. Its components are small integers, so that distances often tie.
func (g *Generator) vector() string {
	var blob []byte
	for range vectorDim {
		blob = binary.LittleEndian.AppendUint32(blob, math.Float32bits(float32(g.rand.IntN(7)-3)))
	}
	return string(blob)
}

func (g *Generator) attributes() string {
	return g.pick(`{"n":`+itoa(g.rand.IntN(10))+`,"tags":["a","b"]}`, `{"n":"3"}`, "not JSON")
}
