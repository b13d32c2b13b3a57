package check

import (
	"crypto/x509"
	"errors"
	"net/url"
	"os"
	"slices"
	"strings"

	"duva/cluster/netio/outbound"
	"duva/cluster/origin/mysql"
	"duva/cluster/origin/postgres"
	"duva/config"
)

// CertificateWarnings describes each certificate in the configured files that the server skips or cannot use.
func CertificateWarnings(cfg *config.Config) []string {
	_, warnings := outbound.ReviewRoots(outboundRoots(cfg)...)
	return append(outbound.TLSFilesOf(cfg).Warnings(), warnings...)
}

// outboundRoots returns the CA files for buckets and origins, except those that the tls- settings name too.
func outboundRoots(cfg *config.Config) []string {
	names := []string{cfg.S3.CACertFile}
	if cfg.S3.Endpoint != "" || len(cfg.Origins) > 0 {
		names = append(names, os.Getenv("SSL_CERT_FILE")) // replaces the system's bundle
	}
	for _, o := range cfg.Origins {
		names = append(names, originRoots(o.URL), originRoots(o.FollowURL))
	}
	slices.Sort(names)
	return slices.DeleteFunc(slices.Compact(names), func(name string) bool { return name == cfg.TLSCACertFile })
}

// originRoots returns the CA file for the URL of an origin, or "".
func originRoots(address string) string {
	switch scheme, _, _ := strings.Cut(strings.ToLower(address), "://"); scheme {
	case "postgres", "postgresql":
		return postgres.RootsFile(address)
	case "mysql":
		return mysql.RootsFile(address)
	case "rediss":
		if u, err := url.Parse(address); err == nil {
			return u.Query().Get("cacert")
		}
	}
	return ""
}

// checkAuthorities returns an error if clients need a certificate, but no CA can verify one. It adds a note to cfg for
// each CA that 1.1.0 did not trust.
func checkAuthorities(cfg *config.Config) error {
	files := outbound.TLSFilesOf(cfg)
	ofClients, _ := outbound.ReviewRoots(files.RootNames()...)
	others, _ := outbound.ReviewRoots(outboundRoots(cfg)...)
	for _, c := range slices.Concat(ofClients, others) {
		if c.SerialNumber.Sign() < 0 {
			cfg.NoteChange("the CA %q is trusted, whereas 1.1.0 skipped it for its negative serial number; "+
				"if you do not trust it, remove it from its file", c.Subject)
		}
	}
	if cfg.TLSPort == 0 || cfg.TLSAuthClients != config.TLSAuthYes || !files.HasRoots() ||
		slices.ContainsFunc(ofClients, canEndChain) {
		return nil
	}
	return errors.New("every client would be rejected, because all CAs in " +
		strings.TrimSpace(cfg.TLSCACertFile+" "+cfg.TLSCACertDir) +
		" are unusable, have expired, or are restricted to servers; add a valid CA")
}

// canEndChain reports whether any client certificate can be verified with c as its root, if only c itself.
func canEndChain(c *x509.Certificate) bool {
	forClients := []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}
	options := x509.VerifyOptions{Roots: x509.NewCertPool(), KeyUsages: forClients}
	options.Roots.AddCert(c)
	_, err := c.Verify(options)
	return err == nil
}
