// Package manual has the tests of README.md and of the manual in .docs. It has no code of its own.
//
//   - Each link leads to a file and a heading, and README.md leads to each page.
//   - Most pages in .docs/reference come from the program's tables. The flag -update writes them.
//   - A table explains each id that the code cites.
//   - The examples of README.md and start.md print what the pages say, and stop what they start. This test needs the
//     build tag processes.
//   - The programs of connect.md reach their servers. This test also needs the build tag clients.
package manual
