package machine

import (
	"cmp"
	"fmt"
	"os"
	"runtime"

	"duva/config"
)

// A process that exceeds its cgroup's memory.high (MemoryHigh in systemd) is not killed, but is throttled until it
// nearly stops. We therefore use memory.high to resolve a percentage in maxmemory and to pace the garbage collector.
// Apart from maxmemory itself, only the hard limit (see Memory) may cause requests to be rejected or clients to be
// disconnected.

// memoryHigh is like Memory, but reads memory.high instead of memory.max.
var memoryHigh = func() int64 { return memoryOf(os.DirFS("/"), "memory.high") }

// unthrottled returns the memory that the process can use at full speed, given the results of Memory and memoryHigh.
func unthrottled(memory, high int64) int64 { return min(memory, cmp.Or(high, memory)) }

// ResolveMaxMemory converts a percentage in maxmemory to bytes. It adds a warning to cfg if the kernel would throttle a
// full cache.
func ResolveMaxMemory(cfg *config.Config) error {
	memory := Memory()
	usable := unthrottled(memory, memoryHigh())
	if err := cfg.LimitMemory(usable); err != nil {
		return err
	}
	need := cfg.NeededRAM(cmp.Or(cfg.Threads, runtime.GOMAXPROCS(0)))
	if usable < memory && need > usable {
		cfg.Warnings = append(cfg.Warnings, fmt.Sprintf("maxmemory: the server needs up to %d MB, but the kernel "+
			"throttles it above %d MB; lower maxmemory, or raise the cgroup's memory.high (MemoryHigh in systemd)",
			need>>20, usable>>20))
	}
	return nil
}
