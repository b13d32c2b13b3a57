package estimate

import (
	"cmp"
	"fmt"
	"math"
	"regexp"
	"strconv"

	"duva/cache"
	"duva/config"
)

// plan is a server for the keys, by "Capacity planning" in .docs/deploy.md. Sizes are in bytes.
type plan struct {
	flags           []string // as words of a shell
	leftOut         []string // the changed settings of the source that are not among the flags
	keys, room      float64  // the upper end of the estimate, and a maxmemory that suits it
	replicated      bool
	ram             float64
	loggedRAM, disk float64 // with a write-ahead log
	limit           float64 // maxmemory, or room if the source has no limit
	dump            float64 // the standard RDB file of a full server; 0: it has no save points
}

const (
	growth           = 1.25 // the room that maxmemory leaves beyond the upper end of the estimate
	memoryStep       = 32 << 20
	largeDump        = 1 << 30 // from this size on, a shutdown can exceed the 10 s that Docker allows
	defaultDatabases = 16
	defaultSave      = "3600 1 300 100 60 10000"
	passwordFile     = "password.txt"
)

// plan keeps the limit, the eviction policy and the durability of the source, because applications rely on them. The
// keys of one moment do not tell which limit a busy night needs.
func (r *Result) plan(cores int) plan {
	source := r.survey.source
	p := plan{keys: r.total.raw, replicated: source.hasReplicas && !source.cluster}
	cfg := config.Config{Compression: r.total.gains(), AppendOnly: source.appendOnly, Replicated: p.replicated}
	if cfg.Compression && source.commandsAmong(buildingCommands) == nil {
		p.keys = r.total.packed
	}
	p.keys += r.margin + r.stray + max(0, r.missing-r.guessed.packed)
	p.room = memoryStep * max(1, math.Ceil(growth*p.keys/memoryStep))
	cfg.MaxMemory = cmp.Or(source.limit, int64(p.room))

	add := func(applies bool, words ...string) {
		if applies {
			p.flags = append(p.flags, words...)
		}
	}
	// Without --join, each node would found a cluster of its own.
	add(p.replicated, "--init", "prod", "--replicated", "--join", "a,b,c")
	add(source.limit > 0, "--maxmemory", exactSize(source.limit))
	add(source.policy != "" && hasPolicy(source.policy), "--maxmemory-policy", source.policy)
	add(cfg.Compression, "--compression", "yes")
	add(cfg.AppendOnly, "--appendonly", "yes")
	fsync := source.Settings["appendfsync"]
	add(cfg.AppendOnly && !p.replicated && (fsync == "always" || fsync == "no"), "--appendfsync", fsync)
	save, known := source.Settings["save"]
	add(known && save != defaultSave && savePoints.MatchString(save), "--save", cmp.Or(save, `""`))
	add(source.product == valkey, "--dump-format", config.FormatValkey)
	databases := max(source.neededDatabases(), int(min(source.Settings.number("databases"), cache.MaxDatabases)))
	add(databases > defaultDatabases, "--databases", strconv.Itoa(databases))
	kept, named := source.changedSettings()
	p.flags, p.leftOut = append(p.flags, kept...), named
	add(source.Password, "--requirepass-file", passwordFile)

	p.limit = float64(cfg.MaxMemory)
	if !known || save != "" {
		p.dump = p.limit
		if cfg.Compression { // LZF saves about half as much as the dictionaries do in memory
			p.dump *= (1 + r.total.raw/r.total.packed) / 2
		}
	}
	p.ram = float64(cfg.NeededRAM(cores))
	cfg.AppendOnly = true
	p.loggedRAM = float64(cfg.NeededRAM(cores))
	p.disk = float64(3*cfg.MaxMemory + 128<<20)
	return p
}

// savePoints matches a value of save. No other text from a server may reach the user's shell.
var savePoints = regexp.MustCompile(`^[\d ]*$`)

// exactSize formats a value of maxmemory without rounding it.
func exactSize(bytes int64) string {
	switch {
	case bytes%(1<<30) == 0:
		return fmt.Sprintf("%dgb", bytes>>30)
	case bytes%(1<<20) == 0:
		return fmt.Sprintf("%dmb", bytes>>20)
	}
	return strconv.FormatInt(bytes, 10)
}

// hasPolicy reports whether Duva has an eviction policy.
func hasPolicy(name string) bool {
	_, err := config.LoadFrom([]string{"--maxmemory-policy=" + name}, nil, config.Files{})
	return err == nil
}
