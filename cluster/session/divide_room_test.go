package session

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/resp"
)

func TestADividedReplyIsRefusedOnlyIfItsCopiesExceedTheMachine(t *testing.T) {
	var r Round
	r.sizes = Sizes{Bounds: &resp.Bounds{Shared: &resp.Shared{Room: func() int64 { return 100 << 20 }}}}
	for bytes, refused := range map[int64]bool{24 << 20: false, 30 << 20: true} {
		d := division{bytes: bytes}
		d.collect(&r)
		assert.Equal(t, refused, d.fault != "", bytes)
	}
}
