package vfs

import (
	"os"
	"runtime"
	"strconv"
	"syscall"
	"unsafe"
)

// A direct write (O_DIRECT) bypasses the page cache, so it neither copies the data nor allocates pages, and a single
// request can both write and sync. Its offset, length and buffer address must be multiples of directBlock.
const directBlock = 4096

// We use direct writes only on these file systems. They keep the page cache coherent with direct writes, which some
// others do not.
const (
	ext4Magic = 0xef53
	xfsMagic  = 0x58465342
)

// openDirect reopens f for direct I/O, with the given flags. It returns nil if that is not possible.
func openDirect(f *os.File, flags int) *os.File {
	var info syscall.Statfs_t
	if syscall.Fstatfs(int(f.Fd()), &info) != nil || info.Type != ext4Magic && info.Type != xfsMagic {
		return nil
	}
	direct, _ := os.OpenFile("/proc/self/fd/"+strconv.Itoa(int(f.Fd())), syscall.O_DIRECT|flags, 0)
	return direct
}

// aligned returns the longest suffix of p whose address is a multiple of directBlock.
func aligned(p []byte) []byte {
	return p[min(len(p), int(-uintptr(unsafe.Pointer(unsafe.SliceData(p)))%directBlock)):]
}

// zeroDirectly fills f with zeros from offset at up to end using direct writes, and returns the offset that it reached.
// The caller writes the rest with ordinary writes, which will also surface any error.
func zeroDirectly(f *os.File, at, end int64) int64 {
	if at%directBlock != 0 || end-at < directBlock {
		return at
	}
	direct := openDirect(f, os.O_WRONLY)
	if direct == nil {
		return at
	}
	defer direct.Close()
	for source := aligned(zeros[:]); end-at >= directBlock; {
		n, err := direct.WriteAt(source[:min(int64(len(source)), end-at)&^(directBlock-1)], at)
		if at += int64(n); err != nil {
			break
		}
	}
	return at
}

// writeDirectly writes whole blocks to preallocated space and waits until they are durable. If ok is false, the caller
// must fall back to an ordinary write and sync.
func (f osFile) writeDirectly(p []byte, off int64) (errno syscall.Errno, ok bool) {
	if len(p) == 0 || (int64(len(p))|off)%directBlock != 0 || off < 0 || off+int64(len(p)) > f.allocated.Load() {
		return 0, false
	}
	f.direct.open.Do(func() { f.direct.file = openDirect(f.File, os.O_WRONLY|syscall.O_DSYNC) })
	if f.direct.file == nil {
		return 0, false
	}
	return theSyncer.write(f.direct.file.Fd(), p, off)
}

// stagedBytes is the largest direct write that a syncer will copy to an aligned buffer. Go already aligns larger
// allocations.
const stagedBytes = 32 << 10

// write writes p to a file opened with O_DIRECT and O_DSYNC. If ok is false, the caller must write all of p in some
// other way.
func (s *syncer) write(fd uintptr, p []byte, off int64) (errno syscall.Errno, ok bool) {
	// io_submit sends the data to the disk, and can block if the disk is slow. So avoid it after a recent slow write.
	if resting() || !s.mu.TryLock() {
		return 0, false
	}
	defer s.mu.Unlock()
	if len(aligned(p)) < len(p) {
		if len(p) > stagedBytes {
			return 0, false
		}
		p = append(aligned(s.staged[:])[:0], p...)
	}
	n, ok := s.run(iocb{opcode: opPwrite, file: uint32(fd), buf: uint64(uintptr(unsafe.Pointer(&p[0]))),
		bytes: uint64(len(p)), offset: off})
	runtime.KeepAlive(p)
	// EINVAL means that the disk has larger blocks, so the caller should fall back to an ordinary write.
	if ok && n < 0 && syscall.Errno(-n) != syscall.EINVAL {
		return syscall.Errno(-n), true
	}
	return 0, ok && n == int64(len(p))
}
