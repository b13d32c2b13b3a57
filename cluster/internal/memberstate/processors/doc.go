// Package processors decides whether a member runs on one processor or on all: see cluster.Processors for the reason.
//
// The member passes its processor time to Governor.Update at each beat. A busy member gets all processors at once. It
// returns to one after a calm period, which grows each time that one processor was not enough.
package processors
