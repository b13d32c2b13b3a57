// Release builds the files of a release into a new or empty directory. It needs Go and Git, and runs in the top directory of a checkout.
//
//	go run ./.deploy/release [-draft] [-targets linux/amd64,...] [-ca-certificates FILE] DIRECTORY
//
// It writes these files:
//
//	duva-0.2.0-linux-amd64.tar.gz     for Linux and macOS (darwin), each on amd64 and arm64
//	duva-0.2.0-windows-amd64.zip
//	duva_0.2.0_amd64.deb              for Debian and Ubuntu on amd64 and arm64, with the systemd unit
//	duva-0.2.0-image.tar              an OCI archive with the container image for amd64 and arm64
//	duva-0.2.0-compose.tar            likewise, the image that takes the place of Redis in a service of Compose
//	duva-0.2.0.tgz                    the Helm chart
//	SHA256SUMS                        for sha256sum --check
//
// The binaries need no C library of their own: those for Linux are static. The same commit and version of Go give the same bytes.
// The image also depends on the CA certificates.
//
// # Versions
//
// The version is the one that duva --version prints: see node.Version. Two releases never have the same one. So the program refuses
// changes that are not committed, and a version whose tag, such as v0.2.0, names another commit. Set that tag when you publish the files.
// With -draft it checks neither, and the files have a version such as 0.2.0~draft, which Debian sorts before the release.
// The image and the chart then have 0.2.0-draft.
package main
