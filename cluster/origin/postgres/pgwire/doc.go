// Package pgwire is the client's side of the PostgreSQL protocol, version 3, as far as a cache needs it. It takes the bytes
// of the server and returns those of the client. Sockets, TLS and time are in package netio.
//
// There are only a few types. A [Talk] is one task on a connection: [Login] opens a session, [Prepare] prepares the statements
// of a [Source], [Loads] loads many keys in one pipeline, and [Stores] writes many in one transaction. [Session] asks for the kind of
// server, and [Listen] for notices of changes. They are used like this:
//
//	out := talk.Begin(nil)
//	for {
//		write(out)
//		in = append(in, read()...)
//		used, out, done, err := pgwire.Continue(talk, in, nil)
//		in = in[used:]
//		...
//	}
//
// # Queries
//
// The server makes the values: a single column as text, several as JSON. So no type but bytea needs code here. The
// parameters are always sent apart from the statement, so a key cannot change the meaning of the statement.
//
// A write to a table has a statement for its form: the columns that it gives, and those that it changes. Each value is a parameter
// with the type of its column, so the server reads the same text that it has written for a load.
//
// # Triggers
//
// The package also generates the triggers that make tables report their changes with NOTIFY.
//
// [Trigger] is the template that they all share. A [Watch] is the trigger for one depends option. Its notifications
// carry column values rather than keys, because the query that finds the keys must run after the commit. Inside the
// transaction, it would miss concurrent transactions' rows and slow the application down.
//
// # Poolers
//
// A pooler may run each transaction in another session, in which a name stands for the statement of another client. With
// [Source.Pooled], each pipeline parses its statements again, without names.
//
// # Limits
//
// A message has 64 KB at most before the end of the login, and then some 512 MB, the size of the largest value in the
// cache. Memory is used for bytes that have arrived, and never for a length that the server claims.
//
// # Design
//
// After an error the server skips the rest of a pipeline. A Sync after each key would avoid this, at less than half the
// speed. So a pipeline has one Sync at its end. Only if a key fails are the keys after it sent again, each with a Sync.
//
// The tests replay conversations with a real server. Interop tests of the driver record and repeat them.
package pgwire
