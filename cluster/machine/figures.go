package machine

import (
	"fmt"
	"io/fs"
	"os"
	"path"
	"runtime"
	"strconv"
	"strings"
	"sync"

	"duva/cluster/node"
)

// Stats returns the operating system's figures about this process.
func Stats() node.ProcessStats {
	p := node.ProcessStats{PID: os.Getpid(), Executable: executable(), SystemMemory: machineBytes()}
	p.UserCPU, p.SystemCPU = cpuTime()
	p.RSS = residentBytes()
	p.Platform, p.DataLimit = platform(), dataLimit()
	p.DiskFree = freeBytes()
	if os.Getenv("NOTIFY_SOCKET") != "" {
		p.Supervisor = "systemd"
	}
	return p
}

// executable returns the path of the program. The server asks for its figures every second, so what cannot change is read
// only once.
var executable = sync.OnceValue(func() string {
	path, _ := os.Executable()
	return path
})

// platform names the system for INFO. If that field is empty or says "Windows", Redisson decodes the events of its maps
// as if struct.pack had a long of 4 bytes. Here it has 8 on all systems, and runtime.GOOS is in lower case.
var platform = sync.OnceValue(func() string {
	system := runtime.GOOS
	if release, err := os.ReadFile("/proc/sys/kernel/osrelease"); err == nil {
		system = "Linux " + strings.TrimSpace(string(release))
	}
	return system + " " + strings.NewReplacer("amd64", "x86_64", "arm64", "aarch64").Replace(runtime.GOARCH)
})

// machineBytes returns the memory of the machine, or 0 if /proc does not show it.
var machineBytes = sync.OnceValue(func() int64 { return systemBytes(os.DirFS("/")) })

func systemBytes(root fs.FS) int64 {
	var kilobytes int64
	text, _ := fs.ReadFile(root, "proc/meminfo")
	if _, err := fmt.Sscanf(string(text), "MemTotal: %d kB", &kilobytes); err != nil {
		return 0
	}
	return kilobytes << 10
}

// Memory returns the bytes that this process may use: the memory of its container, or else of the machine. It returns 0 if neither is
// known.
var Memory = sync.OnceValue(func() int64 { return memoryOf(os.DirFS("/")) })

// memoryOf returns the lowest limit among the process's control group, the groups around it, and the machine. The files are
// described in the kernel's cgroup-v2.rst and cgroup-v1/memory.rst. In a container, the process sees only its own group, as the root.
func memoryOf(root fs.FS) int64 {
	least := systemBytes(root)
	groups, _ := fs.ReadFile(root, "proc/self/cgroup")
	for line := range strings.Lines(string(groups)) {
		parts := strings.SplitN(strings.TrimSpace(line), ":", 3) // 0::/system.slice/duva.service or 4:memory:/docker/1a2b
		if len(parts) < 3 || parts[1] != "" && parts[1] != "memory" {
			continue
		}
		dir, file := "sys/fs/cgroup", "memory.max"
		if parts[1] != "" {
			dir, file = "sys/fs/cgroup/memory", "memory.limit_in_bytes"
		}
		for group := path.Clean("/" + parts[2]); ; group = path.Dir(group) {
			text, _ := fs.ReadFile(root, path.Join(dir, group, file))
			if n, err := strconv.ParseInt(strings.TrimSpace(string(text)), 10, 64); err == nil && n > 0 && (least == 0 || n < least) {
				least = n
			}
			if group == "/" {
				break
			}
		}
	}
	return least
}

// dataLimit returns the limit of ulimit -d in bytes, or 0. Only Linux applies it to the memory of a Go program.
var dataLimit = sync.OnceValue(func() (bytes int64) {
	text, _ := os.ReadFile("/proc/self/limits")
	_, line, _ := strings.Cut(string(text), "Max data size")
	if _, err := fmt.Sscan(line, &bytes); err != nil {
		return 0
	}
	return bytes
})

// residentBytes returns the resident memory of this process.
func residentBytes() int64 {
	var total, resident int64
	text, _ := os.ReadFile("/proc/self/statm")
	if _, err := fmt.Sscan(string(text), &total, &resident); err != nil {
		return 0
	}
	return resident * int64(os.Getpagesize())
}

// BootID returns the id of the running kernel. If it has changed since the last run, the log knows that bytes that were not
// synced may be lost.
func BootID() [16]byte { return bootID() }
