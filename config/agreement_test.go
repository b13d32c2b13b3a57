package config

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestEachSettingSaysWhetherNodesMustAgree(t *testing.T) {
	for _, s := range Settings {
		assert.Contains(t, []agreement{perNode, compared, shared, enforced}, s.nodes, "%s needs the field nodes", s.Name)
		_, sent := defaults().Compared()[s.Name]
		assert.Equal(t, s.nodes == compared || s.nodes == shared, sent, s.Name)
		assert.False(t, sent && (s.Kind == Secret || s.Kind == Users || s.Kind == renames), "%s is secret", s.Name)
	}
}

func TestOriginsAreComparedWithoutTheirPasswords(t *testing.T) {
	of := func(url string) string { return load(t, "--origin", "a:*", url, "table", "a").Compared()["origin"] }
	assert.Equal(t, of("postgres://app:old@db"), of("postgres://app:new@db"))
	assert.NotEqual(t, of("postgres://app:old@db"), of("postgres://app:old@other"))
}
