package changes

import "time"

// A rush is a rate of rushCommits in rushPeriod, which is 2,000 a second.
const (
	rushCommits = 200
	rushPeriod  = 100 * time.Millisecond
)

// Rush tells whether a database commits so often that its commits should wait for larger batches. Each batch costs the
// database a query, and the cache a round of deletions. The zero value is calm.
type Rush struct {
	since   time.Time
	commits int       // since then
	until   time.Time // of the rush
}

// Add counts the commits that have arrived at a time, and reports whether there is a rush.
func (r *Rush) Add(commits []Commit, now time.Time) bool {
	if now.Sub(r.since) > rushPeriod {
		r.since, r.commits = now, 0
	}
	for i := range commits {
		if !commits[i].empty() {
			r.commits++
		}
	}
	if r.commits >= rushCommits {
		r.until = now.Add(rushPeriod)
	}
	return now.Before(r.until)
}
