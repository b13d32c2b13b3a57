// Package processors decides whether a member runs on one processor or on all of them. See cluster.Processors for why.
//
// The member passes its CPU time to Governor.Update on every timer tick. A busy member gets all processors immediately.
// It goes back to one after a calm period, which gets longer each time that one processor turns out not to be enough.
package processors
