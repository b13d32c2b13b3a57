package secrets

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/config"
)

func TestOnlyTheLastValidSecretsAreKept(t *testing.T) {
	file := filepath.Join(t.TempDir(), "secret")
	cfg := &config.Config{PasswordFile: file, ClusterSecretFile: file}
	k := Known{Password: "a", First: []byte("a")}
	assert.Equal(t, k, k.Read(cfg), "the file is missing")
	for _, tt := range []struct{ text, password, later string }{
		{"a\n", "a", ""}, {"b", "b", "b"}, {"b", "b", "b"}, {"\n", "b", "b"}, {"c", "c", "bc"}, {"b", "b", "cb"},
		{"d", "d", "cbd"}, {"e", "e", "cbde"}, {"f", "f", "bdef"}, {"a", "a", ""},
	} {
		require.NoError(t, os.WriteFile(file, []byte(tt.text), 0o600))
		k = k.Read(cfg)
		assert.Equal(t, tt.password, k.Password, tt)
		assert.Equal(t, tt.later, string(bytes.Join(k.Later, nil)), tt)
		assert.Len(t, k.Later, len(tt.later), tt)
	}
}
