// Package perfcliffs contains only tests. They search for performance cliffs: commands that touch a few bytes of a
// large value, but cost far more than those bytes justify. Averaging over a workload hides such commands.
//
//	go test ./cache/tests/perfcliffs -run - -bench Cliffs -benchtime 1x
//	go test ./cache/tests/perfcliffs -run - -bench Cliffs/hash -benchtime 1x -v    # prints each row of some shapes
//
// The search combines every shape of value with every test row for its type. A row has a command, and possibly other
// commands that undo it. It runs on random keys in a full cache with compression enabled, and its time limit is the sum
// of:
//
//   - ten times its time on a small value without compression. If it has to scan the value, as LPOS does, it may
//     instead take three times its time on the same shape without compression.
//   - an allowance for each command, which is enough to decode and encode one block
//   - an allowance for each byte of the requests and replies
//   - for a scan of a type in knownCliffs, an allowance that grows with the size of the value
//
// All times are one thread's CPU time, and a row fails only if it exceeds its limit in each of several rounds. The
// allowances are multiples of the time that a fixed computation takes in the same round, so a slow or busy machine
// gives the same results.
//
// A command that has keys or runs in a shard needs either a row or a stated exemption, except for HELP subcommands.
// Search queries do neither, so they are not measured here.
package perfcliffs
