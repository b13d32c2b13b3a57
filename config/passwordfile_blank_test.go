package config

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestAPasswordFileMayHaveBlankLines(t *testing.T) {
	for text, want := range map[string]string{
		"pass\n\n": "pass", "pass\n \n": "pass", "pass\r\n\t\r\n  ": "pass", " \npass": "pass", " a b \n \n": " a b ",
	} {
		password, err := passwordIn([]byte(text))
		assert.NoError(t, err, "%q", text)
		assert.Equal(t, want, password, "%q", text)
	}
	_, err := passwordIn([]byte("a\n \nb\n"))
	assert.ErrorContains(t, err, "several lines")
}
