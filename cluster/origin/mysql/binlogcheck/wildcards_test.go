package binlogcheck

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cluster/origin/driver/keyvariants"
)

func TestTheConversionsOfABinaryKeyAreKnownOrRefused(t *testing.T) {
	const digits = keyvariants.Hex | keyvariants.Decoded
	in, bytes := &inspection{Inspector: &Inspector{}}, keyType{collation: "binary"}
	for query, want := range map[string]keyvariants.Variants{
		"WHERE (id IN ($1))":                        0,
		"SELECT f((SELECT a FROM t WHERE id = $1))": 0,
		"id = IFNULL(TRIM($1), '')":                 0,
		"id = unhex($1)":                            digits,
		"id = UNHEX(REPLACE($1, '-', ''))":          digits,
		"BIN_TO_UUID(id) = $1":                      digits,
		"id = UUID_TO_BIN($1, TRUE)":                digits | keyvariants.Swapped,
	} {
		got, err := in.variantsOf(bytes, query, "$1")
		assert.NoError(t, err, query)
		assert.Equal(t, want, got, query)
	}
	for _, query := range []string{"UNHEX(MD5($1))", "FROM_BASE64($1)", "UNHEX(REPLACE($1, ':', ''))"} {
		_, err := in.variantsOf(bytes, query, "$1")
		assert.ErrorContains(t, err, "add a query", query)
	}
}
