// Package editedfiles has only tests. They save each kind of file that people write for the server in the ways in which
// editors and shells do: settings, users, passwords, secrets and certificates. Each way must give the result of the
// clean file, or an error with the cause.
package editedfiles
