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
	for _, hashOrComment := range []string{"#5e884898", "#1234", "#add the app"} {
		_, err := newUsers().Load("f", "user app on "+hashOrComment)
		assert.Regexp(t, "The password hash must be .* If # begins a comment", err)
	}
}
