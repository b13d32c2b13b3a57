package machine

import (
	"cmp"
	"errors"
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
	p.Platform, p.DataLimit = platform(), dataLimit()
	p.DiskFree = recentFreeBytes()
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
var machineBytes = sync.OnceValue(func() int64 {
	text, _ := os.ReadFile("/proc/meminfo")
	return numberAfter(string(text), "MemTotal:") << 10
})

// numberAfter returns the number that follows the first occurrence of a label in a text, or 0.
func numberAfter(text, label string) int64 {
	_, rest, _ := strings.Cut(text, label)
	rest = strings.TrimSpace(rest)
	n, _ := strconv.ParseInt(strings.TrimSuffix(rest, strings.TrimLeft(rest, "0123456789")), 10, 64)
	return n
}

// Memory returns the bytes that this process may use: the memory of its container, or else of the machine. It returns 0 if neither is
// known. Each call reads the limits again.
var Memory = func() int64 { return memoryOf(os.DirFS("/"), "memory.max") }

// memoryOf returns the lowest limit among the process's control group, the groups around it, and the machine. The files are
// described in the kernel's cgroup-v2.rst and cgroup-v1/memory.rst. In a container, the process sees only its own group, as the root.
// The result is 0 if the process has run out of file descriptors, because the unread file may have the lowest limit.
// limitFile is the name of the limit under cgroup v2.
func memoryOf(root fs.FS, limitFile string) int64 {
	complete := true
	read := func(name ...string) string {
		text, err := fs.ReadFile(root, path.Join(name...))
		complete = complete && !errors.Is(err, syscall.EMFILE) && !errors.Is(err, syscall.ENFILE)
		return string(text)
	}
	least := numberAfter(read("proc/meminfo"), "MemTotal:") << 10
	for line := range strings.Lines(read("proc/self/cgroup")) {
		parts := strings.SplitN(strings.TrimSpace(line), ":", 3) // 0::/system.slice/duva.service or 4:memory:/docker/1a2b
		if len(parts) < 3 || parts[1] != "" && parts[1] != "memory" {
			continue
		}
		for group := path.Clean("/" + parts[2]); ; group = path.Dir(group) {
			var n int64
			if dir := "sys/fs/cgroup/memory" + group; parts[1] == "" {
				n = numberAfter(read("sys/fs/cgroup", group, limitFile), "")
			} else { // only memory.stat has the limits of hidden groups, such as that of a task of Amazon ECS
				n = cmp.Or(numberAfter(read(dir, "memory.stat"), "hierarchical_memory_limit "),
					numberAfter(read(dir, "memory.limit_in_bytes"), ""))
			}
			if n > 0 && (least == 0 || n < least) {
				least = n
			}
			if group == "/" {
				break
			}
		}
	}
	if !complete {
		return 0
	}
	return least
}

// dataLimit returns the limit of ulimit -d in bytes, or 0. Only Linux applies it to the memory of a Go program.
var dataLimit = sync.OnceValue(func() int64 {
	text, _ := os.ReadFile("/proc/self/limits")
	return numberAfter(string(text), "Max data size")
})

// freeSpace is the last result of freeBytes. INFO does not show it, so it should not ask the file system each time.
var freeSpace struct {
	sync.Mutex
	bytes int64
	at    time.Time
}

// recentFreeBytes is freeBytes as of the last 10 ms.
func recentFreeBytes() int64 {
	freeSpace.Lock()
	defer freeSpace.Unlock()
	if time.Since(freeSpace.at) > 10*time.Millisecond {
		freeSpace.bytes, freeSpace.at = freeBytes(), time.Now()
	}
	return freeSpace.bytes
}

// BootID returns the id of the running kernel. If it has changed since the last run, the log knows that bytes that were not
// synced may be lost.
func BootID() [16]byte { return bootID() }
