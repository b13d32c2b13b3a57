package outbound

import (
	"encoding/pem"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/tests/certtest"
	"duva/config"
)

func TestPEMFilesMayEndInAZeroByte(t *testing.T) {
	read := func(name string) string {
		text, err := os.ReadFile(name)
		require.NoError(t, err)
		return strings.TrimSpace(string(text))
	}
	write := func(text string) string {
		name := filepath.Join(t.TempDir(), "file.pem")
		require.NoError(t, os.WriteFile(name, []byte(text), 0o600))
		return name
	}
	certificate := read("testdata/cert.pem")
	key := read("testdata/traditional.pem")
	for _, end := range []string{"\n\x00", "\r\n\x00", "\x00", "\n\x00\n", "\n\x00\x00"} {
		bundle := write(certificate + end + certificate + end)
		all, err := readCertificates(bundle)
		assert.NoError(t, err, "%q", end)
		assert.Len(t, all, 2, "%q", end)

		cfg := &config.Config{TLSCertFile: bundle, TLSKeyFile: write(key + end), TLSKeyPass: "secret"}
		_, _, err = TLSFilesOf(cfg).Server()
		assert.NoError(t, err, "%q", end)
	}
	_, err := ReadPEM(write(strings.Join(strings.Split(certificate, ""), "\x00") + "\x00"))
	assert.ErrorContains(t, err, "save it as UTF-8")
}

func TestADERFileGetsTheCommandThatConvertsIt(t *testing.T) {
	certificate, key := certtest.NewSigner("ca").Issue("server")
	for command, text := range map[string][]byte{"x509": certificate, "pkey": key} {
		block, _ := pem.Decode(text)
		name := filepath.Join(t.TempDir(), "file.der")
		require.NoError(t, os.WriteFile(name, block.Bytes, 0o600))
		_, err := ReadPEM(name)
		assert.ErrorContains(t, err, "openssl "+command+" -inform der")
	}
}
