package vfs

import (
	"os"
	"runtime"
	"strconv"
	"syscall"
	"unsafe"
)

// A direct write (O_DIRECT) passes the page cache by. So it neither copies its bytes nor takes pages for them, and one order both writes
// and syncs. Its offset, its length and the address of its bytes must be multiples of directBlock.
const directBlock = 4096

// The file systems that get direct writes. They keep the page cache in step with such writes, which not all others do.
const (
	ext4Magic = 0xef53
	xfsMagic  = 0x58465342
)

// openDirect opens a file once more, for direct writes. It returns nil if that is impossible.
func openDirect(f *os.File, flags int) *os.File {
	var info syscall.Statfs_t
	if syscall.Fstatfs(int(f.Fd()), &info) != nil || info.Type != ext4Magic && info.Type != xfsMagic {
		return nil
	}
	direct, _ := os.OpenFile("/proc/self/fd/"+strconv.Itoa(int(f.Fd())), os.O_WRONLY|syscall.O_DIRECT|flags, 0)
	return direct
}

// aligned returns the part of p that begins at a multiple of directBlock in memory.
func aligned(p []byte) []byte {
	return p[min(len(p), int(-uintptr(unsafe.Pointer(unsafe.SliceData(p)))%directBlock)):]
}

// zeroDirectly writes zeros from at up to end, and returns the offset that it has reached. The caller writes the rest in the ordinary way,
// which also reports any error.
func zeroDirectly(f *os.File, at, end int64) int64 {
	if at%directBlock != 0 || end-at < directBlock {
		return at
	}
	direct := openDirect(f, 0)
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

// writeDirectly writes whole blocks to allocated space, and waits until they are durable. It returns false if the caller has to write and sync.
func (f osFile) writeDirectly(p []byte, off int64) (errno syscall.Errno, ok bool) {
	if len(p) == 0 || (int64(len(p))|off)%directBlock != 0 || off < 0 || off+int64(len(p)) > f.allocated.Load() {
		return 0, false
	}
	f.direct.open.Do(func() { f.direct.file = openDirect(f.File, syscall.O_DSYNC) })
	if f.direct.file == nil {
		return 0, false
	}
	return theSyncer.write(f.direct.file.Fd(), p, off)
}

// stagedBytes is the length up to which a syncer copies the bytes of a direct write to an aligned buffer. Go aligns longer objects by itself.
const stagedBytes = 32 << 10

// write writes to a file that is open with O_DIRECT and O_DSYNC. It returns false if the caller has to write all of p in another way.
func (s *syncer) write(fd uintptr, p []byte, off int64) (errno syscall.Errno, ok bool) {
	if resting() || !s.mu.TryLock() { // io_submit itself passes the bytes to the disk, and a bad one may hold it up
		return 0, false
	}
	defer s.mu.Unlock()
	if len(aligned(p)) < len(p) {
		if len(p) > stagedBytes {
			return 0, false
		}
		p = append(aligned(s.staged[:])[:0], p...)
	}
	n, ok := s.run(iocb{opcode: opPwrite, file: uint32(fd), buf: uint64(uintptr(unsafe.Pointer(&p[0]))), bytes: uint64(len(p)), offset: off})
	runtime.KeepAlive(p)
	if ok && n < 0 && syscall.Errno(-n) != syscall.EINVAL { // EINVAL: the disk has larger blocks
		return syscall.Errno(-n), true
	}
	return 0, ok && n == int64(len(p))
}
