package machine

import (
	"bytes"
	"encoding/hex"
	"fmt"
	"io/fs"
	"os"
	"path"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"duva/cluster/node"
)

// Stats returns the operating system's figures about this process.
func Stats() node.ProcessStats {
	p := node.ProcessStats{PID: os.Getpid(), Executable: executable(), SystemMemory: machineBytes()}
	p.UserCPU, p.SystemCPU = cpuTime()
	p.RSS = residentBytes()
	p.DiskFree = freeBytes()
	if os.Getenv("NOTIFY_SOCKET") != "" {
		p.Supervisor = "systemd"
	}
	return p
}

func cpuTime() (user, system time.Duration) {
	var usage syscall.Rusage
	if syscall.Getrusage(syscall.RUSAGE_SELF, &usage) != nil {
		return 0, 0
	}
	return time.Duration(usage.Utime.Nano()), time.Duration(usage.Stime.Nano())
}

// executable returns the path of the program. The server asks for its figures every second, so what cannot change is read
// only once.
var executable = sync.OnceValue(func() string {
	path, _ := os.Executable()
	return path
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

// residentBytes returns the resident memory of this process.
func residentBytes() int64 {
	var total, resident int64
	text, _ := os.ReadFile("/proc/self/statm")
	if _, err := fmt.Sscan(string(text), &total, &resident); err != nil {
		return 0
	}
	return resident * int64(os.Getpagesize())
}

// freeBytes returns the free space of the disk with the working directory.
func freeBytes() int64 {
	var disk syscall.Statfs_t
	if syscall.Statfs(".", &disk) != nil {
		return 0
	}
	return int64(disk.Bavail) * int64(disk.Bsize)
}

// BootID returns the id of the running kernel. If it has changed since the last run, the log knows that bytes that were not
// synced may be lost.
func BootID() (id [16]byte) {
	text, _ := os.ReadFile("/proc/sys/kernel/random/boot_id")
	hex.Decode(id[:], bytes.ReplaceAll(bytes.TrimSpace(text), []byte("-"), nil))
	return id
}

// reservedFiles is the number of file descriptors for other uses than clients: listeners, log, poller. A loop that serves clients
// needs filesPerLoop, and there is one for each processor.
const (
	reservedFiles = 32
	filesPerLoop  = 3
)

// MaxClients returns the number of clients that the limit of open files allows. The Go runtime has already raised the soft limit to
// the hard one.
func MaxClients() int {
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
		return 0
	}
	return max(1, int(min(limit.Cur, 1<<20))-reservedFiles-filesPerLoop*runtime.GOMAXPROCS(0))
}
