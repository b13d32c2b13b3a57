package changes

import "time"

// A database counts as busy at busyCommits per ratePeriod, which is 2,000 commits a second.
const (
	busyCommits = 200
	ratePeriod  = 100 * time.Millisecond
)

// CommitRate decides when commits should wait for larger batches. Each batch costs the database a query, and the cache
// a round of deletions, so small batches are wasteful if the database commits thousands of times a second. At lower
// rates, small batches keep the lag short. The zero value has seen no commits.
type CommitRate struct {
	since   time.Time
	commits int       // commits in the period that began at since
	until   time.Time // the database counts as busy until then
}

// Add counts the non-empty commits that arrived at now, and reports whether the database is busy.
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
