// Package fresh keeps the promise of a followed origin: while the database answers, a value is at most lag behind its
// rows, and after ORIGIN SYNC not at all.
//
// [Barriers] and [Follower] extend the ports of package origin. They know no database.
package fresh
