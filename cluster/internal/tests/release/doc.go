// Package release has the tests that keep the promises of the releases in releases_test.go. It has no other code.
//
//   - Programs that import the packages still compile: testdata/api.txt lists the exported names and constant values.
//   - Commands, settings, INFO fields and metrics keep their names: testdata/names.txt lists them.
//   - Files that a release wrote open whole: testdata/release has its dump, its log, and the directories of clusters.
//   - Each kind of cluster upgrades node by node while clients write. This test builds the releases from the history
//     of the repository, and needs the build tag processes. With -short it upgrades only from the last release.
//   - A logged write that the budget of memory has ended is replayed up to the same point.
//   - A cluster upgrades and grows in the folders that --init of a release wrote.
//   - A backup has the same result on each way into a server, and a start or a save loses no file silently.
//
// .docs/dev/release.md says how to add another release.
package release
