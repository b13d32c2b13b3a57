// Package snapstream lets a diskless node load a snapshot while it is still arriving. The node cannot buffer the whole
// snapshot first, because the raw values may be several times larger than its memory.
//
//	network --Add--> Queue --Read--> Parser --events--> loader
//
// Nothing blocks. A call that needs more input returns ErrWait, and the caller retries it when Queue.Notify fires.
package snapstream
