package catalog

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func publishedOrders() Table {
	return Table{Outputs: map[string]string{"id": "int4out", "buyer": "int4out"}, Parts: []Part{
		{OID: 1, Path: "orders", Kind: ordinary, Logged: true, Published: true, Identity: []string{"id"}},
	}}
}

func TestAFilteredTableIsRefusedAndPublishedAnew(t *testing.T) {
	orders := publishedOrders()
	require.NoError(t, orders.Check())
	orders.Parts[0].Filtered = true
	assert.ErrorContains(t, orders.Check(), "filters the rows or columns of orders")
	sql, err := Setup(new(Server), []Table{orders})
	require.NoError(t, err)
	assert.Regexp(t, `DROP TABLE ONLY orders;\n.*ADD TABLE ONLY orders;`, sql)
}

func TestANewIdentityKeepsTheColumnsOfTheFormer(t *testing.T) {
	orders := publishedOrders()
	orders.Watched = []string{"buyer"}
	orders.Parts[0].Indexes = []Index{{"narrow", []string{"buyer"}}, {"wide", []string{"id", "buyer"}}}
	sql, err := Setup(new(Server), []Table{orders})
	require.NoError(t, err)
	assert.Contains(t, sql, `USING INDEX "wide"`)
}

func TestEachTableOfAQueryMustBeFollowed(t *testing.T) {
	orders := publishedOrders()
	reads := Reads{Tables: orders.Parts}
	assert.NoError(t, reads.CheckFollowed([]Table{orders}))
	reads.Tables = append(reads.Tables, Part{OID: 2, Path: "users"})
	assert.ErrorContains(t, reads.CheckFollowed([]Table{orders}), "also reads users:")
}

func TestAFingerprintCoversPublishedSchemasWhereTheyExist(t *testing.T) {
	assert.NotContains(t, Fingerprint(&Server{Version: 14_00_09}), "pg_publication_namespace")
	assert.Contains(t, Fingerprint(&Server{Version: 15_00_00}), "pg_publication_namespace")
}
