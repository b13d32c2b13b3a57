// Package release tests the compatibility promises of the releases listed in releases_test.go. It has no other code.
// The testdata directory is at the top of the repository.
//
//   - Programs that import duvatest still compile: testdata/api.txt lists its exported names.
//   - Commands, settings, INFO fields and metrics keep their names: testdata/names.txt lists them.
//   - Files written by a release load completely: testdata/release holds its RDB file, log and cluster directories.
//   - Each kind of cluster upgrades node by node while clients write, rolls back, upgrades again, and then stores the
//     new types. This test builds the releases from the repository's history, and needs the processes build tag. With
//     -short, it upgrades only one kind of cluster, only from the last release, and rolls back only one node.
//   - A logged write that was cut short by the memory budget is replayed up to the same point.
//   - A cluster can upgrade and grow in the folders that a release's --init created.
//   - A backup gives the same result however it is loaded into a server, and neither startup nor a save silently loses
//     a file.
//
// .docs/dev/release.md explains how to add a release.
package release
