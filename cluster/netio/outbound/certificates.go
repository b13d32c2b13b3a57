package outbound

import (
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/mldsa"
	"crypto/rsa"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"regexp"
	"strings"
)

// readCertificates returns the certificates in a file that Go can parse, or an error if there is none. It skips the
// others, so that one exotic CA does not make a whole bundle unusable. ReviewRoots reports them.
func readCertificates(name string) ([]*x509.Certificate, error) {
	text, err := ReadPEM(name)
	if err != nil {
		return nil, err
	}
	all, skipped := parseCertificates(text)
	switch {
	case all != nil:
		return all, nil
	case skipped != nil:
		return nil, fmt.Errorf("%s: the file has no usable certificate: %s", name, strings.Join(skipped, "; "))
	}
	return nil, errors.New(name + ": the file has no certificate")
}

// parseCertificates returns the certificates in a PEM text, and a reason for each one that it skips.
func parseCertificates(text []byte) (all []*x509.Certificate, skipped []string) {
	blocks, skipped := decodeCertificates(text)
	for i, der := range blocks {
		c, err := x509.ParseCertificate(der)
		if err != nil {
			skipped = append(skipped, fmt.Sprintf("certificate %d is skipped, because it cannot be parsed (%v); "+
				"reissue or remove it", i+1, err))
			continue
		}
		all = append(all, c)
	}
	return all, skipped
}

// These match the first and last line of a certificate, even if it was appended to a file without a final newline.
var (
	certificateStart = regexp.MustCompile(`(?m)(^|-----)-+ ?BEGIN CERTIFICATE`)
	certificateEnd   = regexp.MustCompile(`(?m)^-+ ?END CERTIFICATE-`)
)

// converters maps the types of other PEM blocks with certificates to the openssl command that converts them.
var converters = map[string]string{
	"TRUSTED CERTIFICATE": "x509", "X509 CERTIFICATE": "x509", "PKCS7": "pkcs7 -print_certs",
}

// decodeCertificates returns the certificate blocks that crypto/tls finds in a PEM text, and describes those that it
// overlooks.
func decodeCertificates(text []byte) (blocks [][]byte, skipped []string) {
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		if block.Type == "CERTIFICATE" {
			blocks = append(blocks, block.Bytes)
		} else if command, ok := converters[block.Type]; ok {
			skipped = append(skipped, fmt.Sprintf("a %s block is skipped, because its format is not supported; "+
				"convert it with openssl %s", block.Type, command))
		}
	}
	total := max(len(certificateStart.FindAll(text, -1)), len(certificateEnd.FindAll(text, -1)))
	if total > len(blocks) {
		skipped = append(skipped, fmt.Sprintf("%d of %d certificates are skipped, because their PEM text is damaged; "+
			"copy them again, with BEGIN and END on lines of their own", total-len(blocks), total))
	}
	return blocks, skipped
}

// ReviewRoots returns the CAs in the files, and a warning for each one that is skipped or unusable. It ignores missing
// files, because a CA directory may have dangling symlinks, and any other missing file is an error where it is needed.
func ReviewRoots(names ...string) (roots []*x509.Certificate, warnings []string) {
	for _, name := range names {
		text, err := ReadPEM(name)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			warnings = append(warnings, "cannot use a CA file: "+err.Error())
		}
		all, problems := parseCertificates(text)
		for _, c := range all {
			if reason := whyUnusable(c); reason != "" {
				problems = append(problems, fmt.Sprintf("certificates from the CA %q are rejected, because %s; "+
					"reissue or remove that CA", c.Subject, reason))
			}
		}
		roots, warnings = append(roots, all...), append(warnings, inFile(name, problems)...)
	}
	return roots, warnings
}

// whyUnusable explains why crypto/x509 verifies no certificate from a CA that OpenSSL may accept, or returns "".
func whyUnusable(c *x509.Certificate) string {
	switch {
	case len(c.UnhandledCriticalExtensions) > 0:
		return fmt.Sprintf("its critical extension %s is not supported", c.UnhandledCriticalExtensions[0])
	case c.Version == 3 && !c.BasicConstraintsValid && c.KeyUsage&x509.KeyUsageCertSign != 0:
		return "it lacks the basic constraint CA:TRUE"
	case c.IsCA && c.KeyUsage != 0 && c.KeyUsage&x509.KeyUsageCertSign == 0 &&
		len(c.DNSNames)+len(c.IPAddresses) == 0: // with names, it is a server's own self-signed certificate
		return "its key usage lacks keyCertSign"
	}
	return whyKeyUnusable(c)
}

// whyKeyUnusable explains why Go neither makes nor verifies signatures with the key of c, or returns "".
func whyKeyUnusable(c *x509.Certificate) string {
	const minRSABits = 1024 // the limit of crypto/rsa
	switch key := c.PublicKey.(type) {
	case *ecdsa.PublicKey, ed25519.PublicKey, *mldsa.PublicKey:
	case *rsa.PublicKey:
		if key.N.BitLen() < minRSABits {
			return fmt.Sprintf("its RSA key has only %d bits", key.N.BitLen())
		}
	default:
		return "its type of key is not supported"
	}
	return ""
}

// whyNoHandshake explains why crypto/tls cannot sign a handshake with the key of c, or returns "".
func whyNoHandshake(c *x509.Certificate) string {
	if key, ok := c.PublicKey.(*ecdsa.PublicKey); ok && key.Curve == elliptic.P224() {
		return "its curve P-224 is not supported"
	}
	return whyKeyUnusable(c)
}

// chainWarnings returns a warning for each certificate in a chain file that would not be sent to the other side.
func chainWarnings(name string) []string {
	text, _ := ReadPEM(name) // keyFiles.read reports the error
	_, skipped := decodeCertificates(text)
	return inFile(name, skipped)
}

func inFile(name string, problems []string) (warnings []string) {
	for _, problem := range problems {
		warnings = append(warnings, name+": "+problem)
	}
	return warnings
}
