package assess

import (
	"fmt"
	"io"
	"os"
)

// progress keeps one line on a terminal up to date.
type progress struct {
	out  io.Writer
	line string
}

// newProgress returns a progress that shows nothing unless out is a terminal.
func newProgress(out io.Writer) *progress {
	if file, ok := out.(*os.File); ok {
		if info, err := file.Stat(); err == nil && info.Mode()&os.ModeCharDevice != 0 {
			return &progress{out: out}
		}
	}
	return &progress{out: io.Discard}
}

// show displays a step and its percentage. total is 0 if it is unknown.
func (p *progress) show(step string, done, total int64) {
	if total > 0 {
		step = fmt.Sprintf("%s: %d%%", step, min(100*done/total, 100))
	}
	if step != p.line {
		fmt.Fprintf(p.out, "%-*s\r", len(p.line), step)
		p.line = step
	}
}

func (p *progress) clear() { p.show("", 0, 0) }

// progressReader shows how much of a file has been read.
type progressReader struct {
	in         io.Reader
	progress   *progress
	read, size int64
}

func (r *progressReader) Read(b []byte) (int, error) {
	n, err := r.in.Read(b)
	r.read += int64(n)
	r.progress.show("Reading the file", r.read, r.size)
	return n, err
}
