//go:build interop

package session

import (
	"testing"

	"duva/resp/redistest"
)

func TestGeneratedSweepsAgreeWithRedis(t *testing.T) { compareSweeps(t, redistest.Start(t).Value) }
