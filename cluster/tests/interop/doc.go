// Package interop tests a server from the outside, together with real programs: Redis, Valkey, PostgreSQL and client
// libraries. It contains only tests, most of which need a build tag.
//
//	go test ./cluster/tests/interop -tags interop
//	go test ./cluster/tests/interop -tags clients -run RealClients
package interop
