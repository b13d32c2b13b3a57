package dbtls

import (
	"crypto/x509"
	"math/big"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestEachCertificateOfAChainCanBeRevokedByItsIssuer(t *testing.T) {
	const server, authority = 1, 2 // serial numbers
	chain := []*x509.Certificate{
		{SerialNumber: big.NewInt(server), RawIssuer: []byte("authority")},
		{SerialNumber: big.NewInt(authority), RawIssuer: []byte("root")},
	}
	revokes := func(issuer string, serial int64) bool {
		entries := []x509.RevocationListEntry{{SerialNumber: big.NewInt(serial)}}
		return isRevoked(chain, []*x509.RevocationList{{RawIssuer: []byte(issuer), RevokedCertificateEntries: entries}})
	}
	assert.True(t, revokes("authority", server))
	assert.True(t, revokes("root", authority))
	assert.False(t, revokes("root", server))
	assert.False(t, revokes("authority", authority))
}
