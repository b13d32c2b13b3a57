// Release builds the release artifacts into a new or empty directory. It needs Go and Git, and must run in the root of
// a checkout.
//
//	go run ./.deploy/release [-draft] [-targets linux/amd64,...] [-ca-certificates FILE] DIRECTORY
//
// It writes these files:
//
//	duva-0.2.0-linux-amd64.tar.gz     for Linux and macOS (darwin), each on amd64 and arm64
//	duva-0.2.0-windows-amd64.zip
//	duva_0.2.0_amd64.deb              for Debian and Ubuntu on amd64 and arm64, with the systemd unit
//	duva-0.2.0-image.tar              an OCI archive with the container image for amd64 and arm64
//	duva-0.2.0-compose.tar            the same, for the image that replaces Redis in a Compose service
//	duva-0.2.0.tgz                    the Helm chart
//	SHA256SUMS                        for sha256sum --check
//
// The binaries need no separate C library, and the Linux ones are static. The build is reproducible: the same commit
// and Go version produce the same bytes. The image also depends on the CA certificates.
//
// # Versions
//
// The version is the one that duva --version prints (see node.Version). No two releases may share a version, so the
// program refuses to run if there are uncommitted changes, or if the version's tag, such as v0.2.0, points to another
// commit. Create that tag when you publish the files.
//
// With -draft it skips both checks, and the files get a version such as 0.2.0~draft, which Debian sorts before the
// release. The image and the chart then use 0.2.0-draft.
package main
