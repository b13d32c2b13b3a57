package config

import (
	"errors"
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

// inGroup reports whether a word of OpenSSL's cipher lists covers a cipher.
func inGroup(cipher, word string) bool {
	switch word {
	case cipher, "ALL", "DEFAULT", "HIGH", "ECDHE", "EECDH", "ECDH", "kECDHE", "kEECDH":
		return true
	case "AES", "AES128", "AES256", "CHACHA20", "ECDSA", "aECDSA", "aRSA":
		return strings.Contains(cipher, strings.TrimPrefix(word, "a"))
	case "AESGCM":
		return strings.Contains(cipher, "GCM")
	case "SHA", "SHA1", "CBC", "TLSv1", "TLSv1.0":
		return strings.HasSuffix(cipher, "-SHA")
	case "TLSv1.2":
		return !strings.HasSuffix(cipher, "-SHA")
	}
	return false
}

// allowsCipher reports whether a list of OpenSSL allows a cipher.
func allowsCipher(list, cipher string) (allowed bool) {
	outside := func(word string) bool { return !inGroup(cipher, word) }
	for rule := range strings.FieldsFuncSeq(list, func(r rune) bool { return strings.ContainsRune(":,; ", r) }) {
		groups, _, _ := strings.Cut(strings.TrimLeft(rule, "!-+"), "@")
		switch {
		case rule[0] == '+' || slices.ContainsFunc(strings.Split(groups, "+"), outside): // + changes only the order
		case rule[0] == '!':
			return false
		default:
			allowed = rule[0] != '-'
		}
	}
	return allowed
}

// checkCiphers accepts a list of OpenSSL that leaves a safe cipher.
func checkCiphers(list string) error {
	for _, level := range strings.Split(list, "@SECLEVEL=")[1:] {
		if level >= "3" {
			return errors.New("argument must have no @SECLEVEL above 2, because Duva cannot enforce it")
		}
	}
	if list != "" && cipherSuites(list) == nil {
		return errors.New("argument must allow a safe cipher of TLS 1.2, like ECDHE-RSA-AES128-GCM-SHA256")
	}
	return nil
}

func cipherSuites(list string) (ids []uint16) {
	for cipher, id := range cipherIDs {
		if allowsCipher(list, cipher) {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	return ids
}

// TLSCipherSuites returns the numbers of the ciphers in TLSCiphers, or nil for Go's default.
func (c *Config) TLSCipherSuites() (ids []uint16) { return cipherSuites(c.TLSCiphers) }
