// Package release has the tests that keep the promises of the release 9c11453. It has no code of its own.
//
//   - Programs that import the packages still compile: testdata/api.txt lists the exported names of the release.
//   - Files that the release wrote open whole: testdata/release has a dump, a log, and the directories of a cluster.
//   - A cluster of the release upgrades node by node while clients write. This test builds the release from the history
//     of the repository, and needs the build tag processes.
//
// testdata/README.md says how to write the files for another release.
package release
