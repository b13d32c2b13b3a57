// Package catalog uses PostgreSQL's system catalog to decide whether a table can be followed without harming the
// database.
//
// [ServerQuery] and [TableQuery] return JSON for a [Server] and a [Table], whose Check methods return errors that say
// what to fix. [Setup] returns the statements that publish tables. [Fingerprint] detects migrations, which send no
// change events. ServerQuery and the fingerprint lock no application table, but with newer servers, TableQuery takes
// ACCESS SHARE locks on the published tables.
//
// # Design
//
// PostgreSQL rejects every UPDATE and DELETE on a published table that has no replica identity, or whose identity
// includes a column that some publication omits. So Setup never publishes all tables, uses no column lists, and
// publishes a partitioned table as a whole only if its future partitions will inherit an identity.
//
// Catalog columns that older versions don't have are read through to_jsonb, so that one query works on all versions.
package catalog
