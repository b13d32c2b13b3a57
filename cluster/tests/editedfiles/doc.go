// Package editedfiles contains only tests. They take each kind of file that people write for the server (configuration,
// users, passwords, secrets and certificates), and save it in the various ways that editors and shells do. Each variant
// must give the same result as the clean file, or an error that states the cause.
package editedfiles
