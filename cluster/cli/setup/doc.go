// Package setup implements --init, which writes everything that a deployment with TLS and a password needs:
//
//	DIR/ca.key           the CA's key and certificate; never copied to a node
//	DIR/password         the originals of the secrets
//	DIR/cluster.secret
//	DIR/init.conf        the mode, the nodes and any additional settings, for later runs
//	DIR/HOST-PORT/       for each node: duva.conf, node.pem, node.key, ca.pem, password and cluster.secret
//	DIR/client/          ca.pem and password; with tls-auth-clients, also client.pem and client.key
//
// The source files are:
//
//	deployment.go    which nodes and settings the flags ask for, and whether they are consistent with an earlier run
//	plan.go          which files are missing or due for renewal, and their contents
//	settings.go      how a run writes, reads and updates a node's duva.conf
//	certificates.go  keys and certificates
//	advice.go        the commands that the operator should run next
//	run.go           the I/O: supplies the directory, the time and randomness, and writes the files
//
// # Design
//
// A run plans all files before it writes the first one, so a mistake changes nothing. It replaces each file atomically,
// in the order of the plan. After a crash or a full disk, the same command therefore picks up where it stopped.
//
// The first run writes the original secrets, then init.conf, and only then the copies. So a directory without init.conf
// has not handed out any secret yet. A run generates the CA and the secrets only in such a directory, except for the
// cluster.secret of a server that becomes a cluster.
//
// A renewed certificate keeps its key, so a running node needs only one new file and never sees a mismatched pair.
//
// Later runs take the settings from init.conf, because operators move and edit the nodes' folders. For the same reason,
// the advice lists the changed lines of a duva.conf rather than a command that would overwrite it on its machine.
package setup
