package estimate

import (
	"fmt"
	"math"
	"strconv"

	"duva/config"
)

// plan is a standalone server for the keys, by "Size a machine" in .docs/deploy.md. Sizes are in bytes.
type plan struct {
	flags           []string
	ram             float64
	loggedRAM, disk float64 // with a write-ahead log
}

const (
	growth           = 1.25 // the room that maxmemory leaves beyond the upper end of the estimate
	memoryStep       = 32 << 20
	defaultDatabases = 16
)

// plan keeps the eviction policy and the durability of the source, because applications rely on them.
func (r *Result) plan(cores int) plan {
	source := r.survey.source
	cfg := config.Config{Compression: r.total.gains(), AppendOnly: source.appendOnly}
	most := r.total.raw
	if cfg.Compression {
		most = r.total.packed
	}
	most += r.margin + r.stray + max(0, r.missing-r.guessed.packed)
	cfg.MaxMemory = memoryStep * int64(max(1, math.Ceil(growth*most/memoryStep)))

	p := plan{flags: []string{"--maxmemory", fmt.Sprintf("%dmb", cfg.MaxMemory>>20)}}
	if source.policy != "" && hasPolicy(source.policy) {
		p.flags = append(p.flags, "--maxmemory-policy", source.policy)
	}
	if cfg.Compression {
		p.flags = append(p.flags, "--compression", "yes")
	}
	if cfg.AppendOnly {
		p.flags = append(p.flags, "--appendonly", "yes")
	}
	if n := source.neededDatabases(); n > defaultDatabases {
		p.flags = append(p.flags, "--databases", strconv.Itoa(n))
	}
	p.ram = float64(cfg.NeededRAM(cores))
	cfg.AppendOnly = true
	p.loggedRAM = float64(cfg.NeededRAM(cores))
	p.disk = float64(3*cfg.MaxMemory + 128<<20)
	return p
}

// hasPolicy reports whether Duva has an eviction policy.
func hasPolicy(name string) bool {
	_, err := config.LoadFrom([]string{"--maxmemory-policy=" + name}, nil, config.Files{})
	return err == nil
}
