// Package manual tests README.md and the manual in .docs. It has no other code.
//
//   - Every link points to an existing file and heading, and every page is reachable from README.md.
//   - In .docs/reference, commands.md, settings.md, findings.md and the table in files.md are generated from the
//     server's tables. The -update flag rewrites them.
//   - Every ID that the code cites is explained in a table.
//   - The examples in README.md and start.md print what the pages say, and stop what they start. This test needs the
//     processes build tag.
//   - The programs in connect.md reach their servers. This test also needs the clients build tag.
package manual
