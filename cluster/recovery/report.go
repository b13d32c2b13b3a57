package recovery

import (
	"fmt"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"

	"duva/cache"
	"duva/cluster/internal/sliceutil"
	"duva/cluster/node"
)

const (
	allSlots = "0-16383"

	// flushSpread is the window within which flushes are reported on one line, because a single flush has a separate
	// entry in each shard.
	flushSpread cache.Millis = 1000
)

// report is the summary printed for the operator.
type report struct {
	rows     []row
	flushes  []cache.Millis
	notes    []string
	problems []string // any problem makes the result incomplete
}

// row describes one shard in the output file.
type row struct {
	shard       int
	slots, from string
	keys        int64
	lastWrite   cache.Millis // 0 if there was none; never if unknown
	roughly     bool         // lastWrite is only an upper bound
	uncertain   int          // entries that may not have been committed
	unsent      int          // writes that have not reached their origins, including rejected ones
}

func (r *report) note(format string, args ...any) { r.notes = appendOnce(r.notes, format, args...) }

func (r *report) problem(format string, args ...any) {
	r.problems = appendOnce(r.problems, format, args...)
}

func appendOnce(lines []string, format string, args ...any) []string {
	return sliceutil.AppendNew(lines, fmt.Sprintf(format, args...))
}

func (r *report) keys() (n int64) {
	for _, row := range r.rows {
		n += row.keys
	}
	return n
}

func (r *report) print(w io.Writer, file string) {
	r.printRows(w)
	r.printFlushes(w)
	for _, note := range r.notes {
		fmt.Fprintln(w, note)
	}
	for _, problem := range r.problems {
		fmt.Fprintln(w, "PROBLEM:", problem)
	}
	fmt.Fprintf(w, "Saved %d keys. To restore them, start new servers with an empty dir and --restore-from %s\n",
		r.keys(), quoted(file))
}

func (r *report) printRows(w io.Writer) {
	table, uncertain, unsent := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0), 0, 0
	fmt.Fprintln(table, "shard\tslots\tkeys\tlast write\tuncertain\tunsent\tfrom")
	for _, row := range r.rows {
		shard := strconv.Itoa(row.shard)
		if row.shard == node.Whole {
			shard = "all"
		}
		fmt.Fprintf(table, "%s\t%s\t%d\t%s\t%d\t%d\t%s\n",
			shard, row.slots, row.keys, row.lastWriteText(), row.uncertain, row.unsent, row.from)
		uncertain, unsent = uncertain+row.uncertain, unsent+row.unsent
	}
	table.Flush()
	if uncertain > 0 {
		fmt.Fprintf(w, "Recovered log entries that may not have been committed: %d.\n", uncertain)
	}
	if unsent > 0 {
		fmt.Fprintf(w, "Writes that were not yet sent to their origins: %d. A new server will not send them.\n", unsent)
	}
}

func (r row) lastWriteText() string {
	switch {
	case r.lastWrite == 0:
		return "none"
	case r.lastWrite == never:
		return "unknown"
	case r.roughly:
		return "by " + FormatTime(r.lastWrite)
	}
	return FormatTime(r.lastWrite)
}

func (r *report) printFlushes(w io.Writer) {
	slices.Sort(r.flushes)
	for rest := slices.Compact(r.flushes); len(rest) > 0; {
		n, _ := slices.BinarySearch(rest, rest[0]+flushSpread)
		fmt.Fprintf(w, "A flush deleted keys at %s", FormatTime(rest[0]))
		if n > 1 {
			fmt.Fprintf(w, ", followed by more flushes within %d ms", rest[n-1]-rest[0])
		}
		fmt.Fprintln(w, ". To recover the keys from before it, pass this time to --until.")
		rest = rest[n:]
	}
}

// FormatTime formats a time for use with --until.
func FormatTime(at cache.Millis) string {
	return time.UnixMilli(at).UTC().Format("2006-01-02T15:04:05.000Z07:00")
}

// CommandLine returns the shell command that recovers a directory up to the given time.
func CommandLine(dir string, until cache.Millis) string {
	return "duva --recover recovered.rdb --from " + quoted(dir) + " --until " + FormatTime(until)
}

var plainPath = regexp.MustCompile(`^[\w/.:@+-]+$`)

// quoted quotes a path as a single shell word, if necessary.
func quoted(path string) string {
	if plainPath.MatchString(path) {
		return path
	}
	return "'" + strings.ReplaceAll(path, "'", `'\''`) + "'"
}
