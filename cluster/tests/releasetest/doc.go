// Package releasetest builds earlier releases for the upgrade tests and the application drill.
//
// The binaries are cached in duva-releases under the user's cache directory, which is safe to delete between runs.
package releasetest
