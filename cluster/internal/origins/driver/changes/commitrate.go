package changes

import "time"

// A rush is a rate of busyCommits in ratePeriod, which is 2,000 a second.
const (
	busyCommits = 200
	ratePeriod  = 100 * time.Millisecond
)

// CommitRate tells whether a database commits so often that its commits should wait for larger batches. Each batch costs the
// database a query, and the cache a round of deletions. The zero value is calm.
type CommitRate struct {
	since   time.Time
	commits int       // since then
	until   time.Time // of the rush
}

// Add counts the commits that have arrived at a time, and reports whether there is a rush.
func (r *CommitRate) Add(commits []Commit, now time.Time) bool {
	if now.Sub(r.since) > ratePeriod {
		r.since, r.commits = now, 0
	}
	for i := range commits {
		if !commits[i].empty() {
			r.commits++
		}
	}
	if r.commits >= busyCommits {
		r.until = now.Add(ratePeriod)
	}
	return now.Before(r.until)
}
