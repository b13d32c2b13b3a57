// Package setup is the tool --init. It writes all that a deployment with TLS and a password needs:
//
//	DIR/ca.key           the key and the certificate of the authority; it goes to no node
//	DIR/password         the originals of the secrets
//	DIR/cluster.secret
//	DIR/init.conf        the mode, the nodes and the further settings, for later runs
//	DIR/HOST-PORT/       for each node: duva.conf, node.pem, node.key, ca.pem, password and cluster.secret
//	DIR/client/          ca.pem and password; with tls-auth-clients, also client.pem and client.key
//
// The files have these subjects:
//
//	deployment.go    which nodes and settings the flags ask for, and whether they fit those of an earlier run
//	plan.go          which files are missing or due, and their content
//	settings.go      how a run writes, reads and changes the duva.conf of a node
//	certificates.go  keys and certificates
//	advice.go        the commands that the operator runs next
//	run.go           the shell: it supplies the directory, the time and the randomness, and writes the files
//
// # Design
//
// A run plans all files before it writes the first, so a mistake changes nothing. It replaces each file in one step,
// in the order of the plan. After a crash or a full disk, the same command therefore continues.
//
// The originals of the secrets come before init.conf. So a directory without that file has handed out no secret, and
// only there does a run make one, except for the cluster.secret of a server that becomes a cluster. A renewed
// certificate keeps its key: a running node then needs a single file, and never sees a pair that does not match.
//
// Later runs take the settings from init.conf, because operators move and edit the folders of the nodes. For the same
// reason, the advice has the changed lines of a duva.conf, and no command that would overwrite it on its machine.
package setup
