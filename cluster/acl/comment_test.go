package acl_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestATrailingCommentIsCalledAComment(t *testing.T) {
	for _, comment := range []string{"#", "# the s3cret app", "#s3cret", "# +s3cret (see the wiki"} {
		_, err := newUsers().Load("f", "user app on >pw ~* +@all "+comment)
		if assert.ErrorContains(t, err, "f:1: A comment cannot follow the rules", comment) {
			assert.NotContains(t, err.Error(), "s3cret")
		}
	}
	_, err := newUsers().Load("f", "user app on #5e884898")
	assert.ErrorContains(t, err, "The password hash must be")
}
