package machine

import (
	"syscall"
	"time"
	"unsafe"
)

func cpuTime() (user, system time.Duration) {
	var u syscall.Rusage
	process, err := syscall.GetCurrentProcess()
	if err != nil || syscall.GetProcessTimes(process, &u.CreationTime, &u.ExitTime, &u.KernelTime, &u.UserTime) != nil {
		return 0, 0
	}
	return duration(u.UserTime), duration(u.KernelTime)
}

// duration converts a Filetime that holds an interval in units of 100 ns.
func duration(t syscall.Filetime) time.Duration {
	return time.Duration(int64(t.HighDateTime)<<32|int64(t.LowDateTime)) * 100
}

var getDiskFreeSpace = syscall.NewLazyDLL("kernel32.dll").NewProc("GetDiskFreeSpaceExW")

// freeBytes returns the free space on the disk that contains the working directory.
func freeBytes() (bytes int64) {
	_, _, _ = getDiskFreeSpace.Call(0, uintptr(unsafe.Pointer(&bytes)), 0, 0) // bytes stays 0 on error
	return bytes
}

// bootID returns the boot counter from the Windows registry, or zeros if it is unavailable.
func bootID() (id [16]byte) {
	path, _ := syscall.UTF16PtrFromString(
		`SYSTEM\CurrentControlSet\Control\Session Manager\Memory Management\PrefetchParameters`)
	name, _ := syscall.UTF16PtrFromString("BootId")
	var key syscall.Handle
	if syscall.RegOpenKeyEx(syscall.HKEY_LOCAL_MACHINE, path, 0, syscall.KEY_QUERY_VALUE, &key) != nil {
		return id
	}
	defer syscall.RegCloseKey(key)
	size := uint32(len(id))
	_ = syscall.RegQueryValueEx(key, name, nil, nil, &id[0], &size)
	return id
}

// MaxClients returns 1<<20, the cap that also applies on other systems. Windows has no open file limit that would
// reduce it.
func MaxClients() int { return 1 << 20 }
