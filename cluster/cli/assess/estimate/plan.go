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

// plan is the recommended server for the keys, following "Capacity planning" in .docs/deploy.md. Sizes are in bytes.
type plan struct {
	flags           []string // quoted for a shell
	leftOut         []string // the source's non-default settings that are not carried over
	keys, room      float64  // the estimate's upper bound, and a suitable maxmemory for it
	replicated      bool
	ram             float64
	loggedRAM, disk float64 // with a write-ahead log
	limit           float64 // maxmemory, or room if the source has no limit
	dump            float64 // size of a full server's standard RDB file, or 0 without save points
}

const (
	growth           = 1.25 // ratio of maxmemory to the estimate's upper bound
	memoryStep       = 32 << 20
	largeDump        = 1 << 30 // above this size, a shutdown can exceed the 10 s that Docker allows
	defaultDatabases = 16
	defaultSave      = "3600 1 300 100 60 10000"
	passwordFile     = "password.txt"
)

// plan returns the recommended server. It keeps the source's memory limit, eviction policy and durability, because
// applications rely on them. The current keys do not show how much memory is needed at peak times.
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
	// Without --join, each node would create its own cluster.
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
		// The file is larger than the keys in memory, because it uses LZF instead of dictionaries. Assume a size
		// halfway between compressed and uncompressed.
		if cfg.Compression {
			p.dump *= (1 + r.total.raw/r.total.packed) / 2
		}
	}
	p.ram = float64(cfg.NeededRAM(cores))
	cfg.AppendOnly = true
	p.loggedRAM = float64(cfg.NeededRAM(cores))
	p.disk = float64(3*cfg.MaxMemory + 128<<20)
	return p
}

// savePoints matches a valid value of save. Any other string from a server must not reach the user's shell.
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

// hasPolicy reports whether Duva supports the named eviction policy.
func hasPolicy(name string) bool {
	_, err := config.LoadFrom([]string{"--maxmemory-policy=" + name}, nil, config.Files{})
	return err == nil
}
