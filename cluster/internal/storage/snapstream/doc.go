// Package snapstream lets a node without a disk load a snapshot while it arrives. Raw values may take several times the
// node's memory, so it cannot collect them first.
//
//	network --Add--> Queue --Read--> Parser --events--> loader
//
// Nothing blocks. A call that lacks bytes returns ErrWait, and its caller repeats it after Queue.Notify.
package snapstream
