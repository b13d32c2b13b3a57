package changes

import (
	"cmp"
	"errors"
	"slices"
)

// mostCommits is the length of a Queue at which Push fails.
const maxCommits = 1 << 17

// ErrFull is the error of a Queue that has lost a commit.
var ErrFull = errors.New("too many commits wait for an earlier one, for example for lack of a synchronous standby")

// Queue has the commits that were announced and not reported yet, in their order. The zero value is empty.
type Queue struct {
	commits        []Commit
	changes, bytes int // of all commits
}

// Batch is the sum of some commits that are visible.
type Batch struct {
	Changes []Change
	All     OriginSet
	Large   OriginSet
	Tokens  []string
	End     uint64 // all commits up to this position are in this batch or an earlier one
	Version uint64 // the oldest of the commits that have one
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

// Uncertain reports whether the queue has a commit that may not be visible.
func (q *Queue) Uncertain() bool {
	return slices.ContainsFunc(q.commits, func(c Commit) bool { return c.ID != 0 })
}

// Pop removes the commits before the first one that is not visible.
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
