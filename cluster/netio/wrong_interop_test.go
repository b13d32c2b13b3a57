//go:build interop

package netio

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cluster/tests/porttest"
	"duva/resp/redistest"
)

func TestRedisAnswersWrongInputTheSameWay(t *testing.T) { // seed:P2, seed:P3, seed:P4
	port := porttest.Free(t, 1)[0]
	redis := redistest.Start(t, "--bind", "127.0.0.1", "--port", strconv.Itoa(port))
	for _, w := range wrongs {
		assert.Equal(t, exchange(t, "tcp", porttest.Address(port), w.in), w.want, w.why)
	}
	redis.Do("CONFIG", "SET", "requirepass", "secret")
	for _, w := range wrongsBefore {
		assert.Equal(t, exchange(t, "tcp", porttest.Address(port), w.in), w.want, w.why)
	}
}
