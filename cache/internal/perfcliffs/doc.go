// Package perfcliffs has only tests. They search for cliffs: commands that touch few bytes of a large value, but cost far
// more than these bytes justify. A mean over workloads hides such a command.
//
//	go test ./cache/internal/perfcliffs -run - -bench Cliffs -benchtime 1x
//	go test ./cache/internal/perfcliffs -run - -bench Cliffs/hash -benchtime 1x -v    # prints each row of some shapes
//
// The search crosses shapes of values with the rows of their type. A row has a command, and perhaps others that undo
// it. It runs on random keys of a full cache with compression, and may take the sum of these times:
//
//   - ten times its time on a small value without compression. If it has to scan the value, as LPOS does, it may
//     instead take three times its time on the same shape without compression.
//   - an allowance for each command, which suffices to decode and encode one block
//   - an allowance for each byte of the requests and replies
//
// All times are the CPU time of one thread, as the best of several rounds. The allowances are multiples of the time
// that a fixed computation takes in the same round. So a slow or busy machine gives the same verdicts.
//
// Each command of the server needs a row or an excuse, unless it has no keys and does not run in a shard. So queries of
// search indexes are not measured here.
package perfcliffs
