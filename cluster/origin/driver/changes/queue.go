package changes

import (
	"cmp"
	"errors"
	"slices"
)

// maxCommits is the capacity of a Queue. Beyond it, Push fails.
const maxCommits = 1 << 17

// ErrFull means that Push had to drop a commit.
var ErrFull = errors.New("too many commits wait for an earlier one, for example for lack of a synchronous standby")

// Queue holds, in order, the commits that have been announced but not yet reported. The zero value is empty.
type Queue struct {
	commits        []Commit
	changes, bytes int // totals over all commits
}

// Batch is the union of consecutive visible commits.
type Batch struct {
	Changes []Change
	All     OriginSet
	Large   OriginSet
	Tokens  []string
	End     uint64 // all commits up to this position are in this batch or an earlier one
	Version uint64 // first nonzero Commit.Version
	Doubt   bool
}

// Push adds a commit.
func (q *Queue) Push(c Commit) error {
	if c.empty() {
		c.ID = 0
		if n := len(q.commits); n > 0 {
			q.commits[n-1].End = max(q.commits[n-1].End, c.End)
			return nil
		}
	}
	if len(q.commits) == maxCommits {
		return ErrFull
	}
	for q.changes+len(c.Changes) > maxChanges || q.bytes+c.bytes > maxBytes {
		c.Large.Add(c.Changes[0].Origin)
		c.widen(c.Changes[0].Origin)
	}
	for i := range c.Changes {
		c.Changes[i].Stamp = cmp.Or(c.End, c.Changes[i].Stamp)
	}
	q.commits = append(q.commits, c)
	q.changes += len(c.Changes)
	q.bytes += c.bytes
	return nil
}

// Uncertain reports whether any queued commit may not be visible yet.
func (q *Queue) Uncertain() bool {
	return slices.ContainsFunc(q.commits, func(c Commit) bool { return c.ID != 0 })
}

// Pop removes and merges the leading commits that are visible.
func (q *Queue) Pop(visible func(id uint64) bool) (b Batch) {
	n := 0
	for _, c := range q.commits {
		if c.ID != 0 && !visible(c.ID) {
			break
		}
		n++
		q.changes -= len(c.Changes)
		q.bytes -= c.bytes
		b.Changes = append(b.Changes, c.Changes...)
		b.All |= c.All
		b.Large |= c.Large
		b.End = max(b.End, c.End)
		b.Version = cmp.Or(b.Version, c.Version)
		b.Doubt = b.Doubt || c.Doubt
		if c.Token != "" {
			b.Tokens = append(b.Tokens, c.Token)
		}
	}
	clear(q.commits[:n])
	q.commits = q.commits[n:]
	return b
}
