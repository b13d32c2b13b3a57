// Package mutants tests the tests. It breaks the code in one place after another, and each time some test must fail.
//
// A mutant is a patch of one file, with a description of the fault. The files in testdata contain all of them:
//
//	== vote-not-saved raft/vote.go
//	A granted vote is not saved. raft:E5, raft:I8.
//	 		m.vote = msg.From
//	-		m.promise()
//
// The first line has the name and the file. One or more lines of description follow, then the lines of the patch:
// context begins with a space, deleted lines with -, new lines with +. Context and deleted lines must be whole lines
// and occur exactly once in the file, as one block. A blank line ends the mutant. The patch is applied with
// go test -overlay, so the sources do not change.
//
//	go test ./cluster/tests/mutants                                     checks that each patch applies
//	go test ./cluster/tests/mutants -v -mutants all                     also checks that each compiles, and runs the tests with it
//	go test ./cluster/tests/mutants -v -mutants named                   runs those that name a test
//	go test ./cluster/tests/mutants -v -mutants promises                runs those in testdata/ids.md
//	go test ./cluster/tests/mutants -v -mutants vote-twice,vote-not-saved -mutants.bases 3
//	go test ./cluster/tests/mutants -v -mutants changed -mutants.since main
//
// The last command runs the mutants of the functions and other declarations that have changed after a git revision, and
// unchanged runs the others. A function doesn't count as changed if it has only moved, or has new comments or line
// breaks. With -mutants.list, these commands only print the names.
//
// One build holds all chosen mutants behind a switch. A mutant outside the body of a function, such as that of a
// constant, needs a build of its own, which takes up to a minute.
//
// The first line should also name the directory and the test that finds the mutant, because then only this test runs.
// Flags for it may follow. The test must pass without the mutant.
//
//	== name cluster/question.go cluster TestName -sim.seeds=100
//
// With -mutants.record, a run writes these words for each mutant that has none, or whose test no longer finds it:
//
//	go test ./cluster/tests/mutants -v -mutants unnamed -mutants.record -timeout 0
//
// Any other mutant runs with its suites in suites_test.go. The fast tests run first, then those with random seeds,
// then the slow ones, until one fails. With -mutants.bases the tests with seeds run in any case, from several first
// seeds, and the table shows how many seeds they needed at the median. That measures the random tests alone.
//
// If a patch no longer applies after a change of the code, adapt the patch. If no test finds a mutant, write the missing
// test, or delete the mutant if it is no fault.
package mutants
