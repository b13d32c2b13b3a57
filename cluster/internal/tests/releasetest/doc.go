// Package releasetest builds earlier releases for the upgrade tests and the application drill.
//
// The programs stay in the folder duva-releases of the user's cache directory, which may be deleted between runs.
package releasetest
