// Package interop tests a server from the outside, beside real programs: Redis, Valkey, PostgreSQL and client
// libraries. It has only tests, and most of them need a build tag.
//
//	go test ./cluster/internal/tests/interop -tags interop
//	go test ./cluster/internal/tests/interop -tags clients -run RealClients
package interop
