package recovery

import (
	"fmt"
	"io"
	"time"
)

const progressPeriod = 2 * time.Second

// progress writes a line for each task, and further ones while it lasts.
type progress struct {
	to    io.Writer
	shown time.Time
}

func (p *progress) begin(task string) {
	p.shown = time.Now()
	fmt.Fprintln(p.to, task)
}

// show writes the state of the task, if a line is due.
func (p *progress) show(state func() string) {
	if time.Since(p.shown) >= progressPeriod {
		p.begin("  " + state())
	}
}

func (p *progress) reading(r io.Reader) io.Reader { return io.TeeReader(r, p.counting("read")) }

// counting returns a writer that shows how many bytes it has got.
func (p *progress) counting(verb string) io.Writer { return &counter{progress: p, verb: verb} }

type counter struct {
	*progress
	verb  string
	bytes int64
}

func (c *counter) Write(b []byte) (int, error) {
	c.bytes += int64(len(b))
	c.show(func() string { return fmt.Sprintf("%d MiB %s", c.bytes>>20, c.verb) })
	return len(b), nil
}
