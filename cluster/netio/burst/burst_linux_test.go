package burst

import (
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// connect returns transfers for both ends of some connections. The i-th write has the byte i.
func connect(t *testing.T, n int) (writes, reads []Transfer) {
	for i := range n {
		pair, err := syscall.Socketpair(syscall.AF_UNIX, syscall.SOCK_STREAM|syscall.SOCK_NONBLOCK, 0)
		require.NoError(t, err)
		t.Cleanup(func() { _, _ = syscall.Close(pair[0]), syscall.Close(pair[1]) })
		writes = append(writes, Transfer{FD: pair[0], Bytes: []byte{byte(i)}})
		reads = append(reads, Transfer{FD: pair[1], Bytes: make([]byte, 8)})
	}
	return writes, reads
}

func errnos(all []Transfer) (list []syscall.Errno) {
	for _, t := range all {
		list = append(list, t.Errno)
	}
	return list
}

func TestEachSocketGetsItsOwnResult(t *testing.T) {
	const broken, full, invalid, last = 1, 2, 3, 4
	for name, q := range map[string]*Queue{"together": {}, "io_submit is forbidden": {tried: true}} {
		t.Run(name, func(t *testing.T) {
			defer q.Close()
			writes, reads := connect(t, last+1)
			require.NoError(t, syscall.Shutdown(reads[broken].FD, syscall.SHUT_RDWR))
			writes[full].Bytes, writes[invalid].FD = make([]byte, 32<<20), -1

			q.Write(writes)
			assert.Equal(t, []syscall.Errno{0, syscall.EPIPE, 0, syscall.EBADF, 0}, errnos(writes))
			assert.Less(t, writes[full].N, len(writes[full].Bytes))
			q.Write(writes)
			assert.Equal(t, syscall.EAGAIN, writes[full].Errno)

			q.Read(reads)
			assert.Equal(t, []syscall.Errno{0, 0, 0, syscall.EAGAIN, 0}, errnos(reads))
			for i, want := range [][]byte{{0, 0}, {}, make([]byte, 8), {}, {last, last}} {
				assert.Equal(t, want, reads[i].Bytes[:reads[i].N])
			}
		})
	}
}

func TestABurstTakesTwoSystemCallsAndNoAllocation(t *testing.T) {
	var q Queue
	defer q.Close()
	if !q.usable() {
		t.Skip("this system does not allow io_submit")
	}
	writes, reads := connect(t, Most)
	assert.Zero(t, testing.AllocsPerRun(100, func() {
		q.Write(writes)
		q.calls = 0
		q.Read(reads)
	}))
	assert.Equal(t, 2, q.calls)
	for i, r := range reads {
		assert.Equal(t, writes[i].Bytes, r.Bytes[:r.N])
	}
}
