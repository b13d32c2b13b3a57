package pgurl

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestMySQLLacksTheModeAllow(t *testing.T) {
	_, err := ParseMySQL("mysql://ada@db/shop?sslmode=allow")
	assert.ErrorContains(t, err, "sslmode must be")
}
