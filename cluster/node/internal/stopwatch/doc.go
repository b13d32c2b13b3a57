// Package stopwatch measures requests as clients see them: from their arrival to their replies. The command statistics
// of Redis have only the time for which a command runs, which is a small part of that if it waits for a disk.
//
// The commands that a client has sent together get their replies in one write, so they have the same duration. A
// [Watch] follows them, and divides their time among some causes. A [Tally] adds up the results of all clients:
//
//	input arrives            w.Start(now)
//	a round ends             w.Blame(cause, w.Lap(now)); w.Answer(requests)
//	the replies are written  w.Record(tally, id); w.Stop()
//
// # Design
//
// A look at the clock takes as long as a GET, so the package does not time single commands, and a pipeline costs two
// atomic additions in all. The histograms of package session end at a second, as those of Redis do. That is too short
// for the wait for an origin or an election.
package stopwatch
