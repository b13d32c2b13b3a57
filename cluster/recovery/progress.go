package recovery

import (
	"fmt"
	"io"
	"time"
)

const progressPeriod = 2 * time.Second

// progress prints a line when a task begins, and periodic updates while it runs.
type progress struct {
	to    io.Writer
	shown time.Time
}

func (p *progress) begin(task string) {
	p.shown = time.Now()
	fmt.Fprintln(p.to, task)
}

// show prints the task's state if an update is due.
func (p *progress) show(state func() string) {
	if time.Since(p.shown) >= progressPeriod {
		p.begin("  " + state())
	}
}

func (p *progress) reading(r io.Reader) io.Reader { return io.TeeReader(r, p.counting("read")) }

// counting returns a writer that reports how many bytes it has received.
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
