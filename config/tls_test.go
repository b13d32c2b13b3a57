package config

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestTLSSettingsRefuseUnsupportedValues(t *testing.T) {
	for _, tt := range []struct{ name, value, want, refusal string }{
		{"tls-protocols", "", "", ""},
		{"tls-protocols", "tlsv1.3  TLSv1.2", "TLSv1.2 TLSv1.3", ""},
		{"tls-protocols", "TLSv1.2", "TLSv1.2", ""},
		{"tls-protocols", "TLSv1.1 TLSv1.2", "", "older versions are not safe"},
		{"tls-protocols", "SSLv3", "", "argument must be TLSv1.2, TLSv1.3 or both"},
		{"tls-ciphers", "ECDHE-RSA-AES128-GCM-SHA256:ECDHE-RSA-AES256-SHA", "ECDHE-RSA-AES128-GCM-SHA256:ECDHE-RSA-AES256-SHA", ""},
		{"tls-ciphers", "DEFAULT:!MEDIUM", "DEFAULT:!MEDIUM", ""},
		{"tls-ciphers", "RC4-SHA:MEDIUM", "", "must allow a safe cipher"},
		{"tls-ciphers", "DEFAULT@SECLEVEL=3", "", "cannot enforce"},
		{"tls-ciphersuites", "TLS_AES_128_GCM_SHA256", "", "can't set immutable config"},
		{"tls-prefer-server-ciphers", "yes", "", "can't set immutable config"},
	} {
		next, err := defaults().Set(tt.name, tt.value)
		if tt.refusal != "" {
			assert.ErrorContains(t, err, tt.refusal, "%s %s", tt.name, tt.value)
		} else if assert.NoError(t, err) {
			assert.Equal(t, tt.want, lookup(tt.name).text(next))
		}
	}
	for _, args := range [][]string{{"--tls-ciphersuites", "TLS_AES_128_GCM_SHA256"}, {"--tls-prefer-server-ciphers", "yes"}} {
		assert.Contains(t, load(t, args...).Warnings[0], "Go's TLS library decides", "%v", args)
	}
}

func TestCipherListsMeanTheSameAsInOpenSSL(t *testing.T) {
	for list, want := range map[string][]uint16{
		"ECDHE+AESGCM:!AES128":             {0xc02c, 0xc030},
		"HIGH:-AES:aRSA+SHA1:!ECDSA":       {0xc013, 0xc014, 0xcca8},
		"!AES:ALL:!aNULL:!RSA:@STRENGTH":   {0xcca8, 0xcca9},
		"RC4-SHA,CHACHA20+aRSA:+AES:!CBC:": {0xcca8},
	} {
		assert.Equal(t, want, load(t, "--tls-ciphers", list).TLSCipherSuites(), list)
	}
}
