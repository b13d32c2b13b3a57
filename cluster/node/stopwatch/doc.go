// Package stopwatch measures request latency as clients see it, from arrival to reply. Redis's command statistics only
// cover execution time, which is a small part of the latency when a command waits for the disk.
//
// Commands that a client sends together get their replies in a single write, so they all have the same latency. A
// [Watch] tracks such a group and attributes its time to a few causes. A [Tally] aggregates the results of all clients:
//
//	input arrives            w.Start(now)
//	some commands finish     w.Blame(cause, w.Lap(now)); w.Answer(requests)
//	the replies are written  w.Record(tally, id); w.Stop()
//
// # Design
//
// Reading the clock takes as long as a GET, so the package does not time individual commands. Recording a whole
// pipeline costs only a few atomic additions. We cannot reuse the histograms in package session. Like Redis's, they end
// at one second, which is too short for requests that wait for an origin or an election.
package stopwatch
