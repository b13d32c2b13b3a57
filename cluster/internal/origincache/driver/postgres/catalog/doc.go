// Package catalog decides from PostgreSQL's catalogue whether a table can be followed without harm to the database.
//
// [ServerQuery] and [TableQuery] return JSON for a [Server] and a [Table]. Their faults name the cure, and [Setup]
// returns the statements that publish tables. [Fingerprint] finds the migrations that announce nothing. None of the
// queries locks a table of the application.
//
// # Design
//
// PostgreSQL refuses each UPDATE and DELETE of a published table that has no replica identity, or whose identity has
// a column that some publication leaves out. So Setup never publishes all tables, uses no lists of columns, and
// publishes a partitioned table as a whole only if its future partitions inherit an identity.
//
// Columns of the catalogue that older versions lack are read through to_jsonb, so one query serves all versions.
package catalog
