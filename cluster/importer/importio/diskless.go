package importio

import (
	"bytes"
	"fmt"
	"io"

	"duva/cluster/importer"
)

// A diskless source streams its dump as it creates it, so it cannot announce the size. Instead it announces a random
// mark, and repeats that after the dump:
//
//	$EOF:<mark> CRLF dump <mark>
const (
	markPrefix = "$EOF:"
	markLength = 40
)

// diskCheckBytes is how much of a diskless dump is written between two checks of the free disk space. It is well below
// the reserve that importer.Fits keeps.
const diskCheckBytes = 8 << 20

// nextPart returns the buffered bytes that certainly belong to a diskless dump, and whether they complete it.
func (c *sourceConn) nextPart(mark []byte) (part []byte, last bool) {
	part, rest, last := bytes.Cut(c.In, mark)
	if !last { // the input may end with the first bytes of the mark
		n := max(0, len(c.In)-len(mark))
		part, rest = c.In[:n], c.In[n:]
	}
	c.In = rest
	return part, last
}

// copyDiskless copies a dump up to its end mark. It calls progress with the size so far, and diskFree for the free
// space to pass to importer.Fits. lost reports whether err is a connection error.
func (c *sourceConn) copyDiskless(
	to io.Writer, mark []byte, diskFree func() int64, progress func(size int64),
) (size int64, lost bool, err error) {
	for nextCheck := int64(0); ; {
		part, last := c.nextPart(mark)
		if size >= nextCheck {
			if free := diskFree(); importer.Fits(int64(len(part)), free) != nil {
				return 0, false, fmt.Errorf("the source's snapshot does not fit on this server's disk, "+
					"which has only %d MB left after receiving %d MB: free some space, or set dir to a larger disk",
					free>>20, size>>20)
			}
			nextCheck = size + diskCheckBytes
		}
		if _, err := to.Write(part); err != nil {
			return 0, false, err
		}
		size += int64(len(part))
		if last {
			return size, false, nil
		}
		progress(size)
		c.In = append(c.Buf[:0], c.In...)
		if err := c.await(); err != nil {
			return 0, true, err
		}
	}
}

// receiveDiskless implements receiveDump for a dump that ends with a mark.
func (m *importing) receiveDiskless(c *sourceConn, mark []byte) (dump TempFile, size int64, lost bool, err error) {
	if dump, err = NewTempFile(m.srv.Node.Config().Dir); err != nil {
		return dump, 0, false, err
	}
	size, lost, err = c.copyDiskless(dump, mark, m.srv.Node.DiskFree, m.estimateSize)
	if err != nil {
		dump.Remove()
	}
	return dump, size, lost, err
}

// estimateSize records the progress of a diskless dump. The source's memory usage is used as the total, although the
// dump is usually smaller. The estimate stays above got, so that the transfer never looks complete too early.
func (m *importing) estimateSize(got int64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.size, m.got, m.sizeEstimated = max(m.sourceMemory, got+1), got, true
}
