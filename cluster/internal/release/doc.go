// Package release has the tests that keep the promises of the releases 9c11453 and edf9e4da. It has no other code.
//
//   - Programs that import the packages still compile: testdata/api.txt lists the exported names of both.
//   - Files that 9c11453 wrote open whole: testdata/release has a dump, a log, and the directories of a cluster.
//   - A cluster of either upgrades node by node while clients write. This test builds the release from the history
//     of the repository, and needs the build tag processes.
//   - A backup has the same result on each way into a server, and a start or a save loses no file silently.
//
// testdata/README.md says how to write the files for another release.
package release
