package outbound

import (
	"cmp"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/config"
)

// OpenSSL has written the files in testdata, with a key that was made for this test.
func TestKeysWithAPassphraseAreRead(t *testing.T) {
	for name, want := range map[string]error{"aes256": nil, "des3-sha1": nil, "traditional": nil, "scrypt": errEncryption} {
		cfg := &config.Config{TLSCertFile: "testdata/cert.pem", TLSKeyFile: "testdata/" + name + ".pem"}
		_, _, err := TLSFilesOf(cfg).Server()
		assert.ErrorIs(t, err, cmp.Or(want, errPassphrase), name)
		cfg.TLSKeyPass = "secret"
		_, _, err = TLSFilesOf(cfg).Server()
		assert.ErrorIs(t, err, want, name)
	}
}
