package config

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// The versions of TLS.
const (
	TLS12 = "TLSv1.2"
	TLS13 = "TLSv1.3"
)

var errTLSVersion = errors.New("argument must be TLSv1.2, TLSv1.3 or both of them: older versions are not safe")

// parseTongues parses a list of TLS versions in any order.
func parseTongues(words []string) (any, error) {
	var versions []string
	for _, w := range words {
		switch {
		case strings.EqualFold(w, TLS12):
			versions = append(versions, TLS12)
		case strings.EqualFold(w, TLS13):
			versions = append(versions, TLS13)
		default:
			return nil, errTLSVersion
		}
	}
	slices.Sort(versions)
	return strings.Join(slices.Compact(versions), " "), nil
}

// cipherIDs maps OpenSSL's names of the safe ciphers of TLS 1.2 to their numbers (IANA, TLS Cipher Suites).
var cipherIDs = map[string]uint16{
	"ECDHE-ECDSA-AES128-SHA":        0xc009,
	"ECDHE-ECDSA-AES256-SHA":        0xc00a,
	"ECDHE-RSA-AES128-SHA":          0xc013,
	"ECDHE-RSA-AES256-SHA":          0xc014,
	"ECDHE-ECDSA-AES128-GCM-SHA256": 0xc02b,
	"ECDHE-ECDSA-AES256-GCM-SHA384": 0xc02c,
	"ECDHE-RSA-AES128-GCM-SHA256":   0xc02f,
	"ECDHE-RSA-AES256-GCM-SHA384":   0xc030,
	"ECDHE-RSA-CHACHA20-POLY1305":   0xcca8,
	"ECDHE-ECDSA-CHACHA20-POLY1305": 0xcca9,
}

// checkCiphers accepts only a list of cipher names. It refuses OpenSSL's names for groups, such as HIGH,
// because their meaning depends on the version of OpenSSL.
func checkCiphers(text string) error {
	if text == "" {
		return nil
	}
	for name := range strings.SplitSeq(text, ":") {
		if _, ok := cipherIDs[name]; !ok {
			return fmt.Errorf("argument must be a list of TLS 1.2 ciphers separated by ':', like ECDHE-RSA-AES128-GCM-SHA256; Duva does not have '%.64s'", name)
		}
	}
	return nil
}

// TLSCipherSuites returns the numbers of the ciphers in TLSCiphers, or nil for Go's default.
func (c *Config) TLSCipherSuites() (ids []uint16) {
	if c.TLSCiphers == "" {
		return nil
	}
	for name := range strings.SplitSeq(c.TLSCiphers, ":") {
		ids = append(ids, cipherIDs[name])
	}
	return ids
}
