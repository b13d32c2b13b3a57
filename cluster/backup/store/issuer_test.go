package store

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// Nothing is sent to these addresses.
func TestOnlyVariablesNameAnIssuer(t *testing.T) {
	const (
		web      = "WEB_IDENTITY_TOKEN_FILE=f ROLE_ARN=r "
		regional = web + "STS_REGIONAL_ENDPOINTS=regional REGION="
		full     = "CONTAINER_CREDENTIALS_FULL_URI="
		relative = "CONTAINER_CREDENTIALS_RELATIVE_URI="
	)
	for _, tt := range []struct{ variables, address, fault string }{
		{"REGION=eu-west-1", "", "there is no key"},
		{"WEB_IDENTITY_TOKEN_FILE=f", "", "needs AWS_ROLE_ARN"},
		{web + "REGION=eu-west-1", "", "needs AWS_ENDPOINT_URL_STS"},
		{web + "ENDPOINT_URL=https://a.test " + relative + "/v2", "https://a.test", ""},
		{regional + "eu-west-1 ENDPOINT_URL=https://a.test ENDPOINT_URL_STS=https://b.test", "https://b.test", ""},
		{regional + "eu-west-1", "https://sts.eu-west-1.amazonaws.com", ""},
		{regional + "cn-north-1", "https://sts.cn-north-1.amazonaws.com.cn", ""},
		{regional + "a.test/", "", "needs AWS_ENDPOINT_URL_STS"},
		{relative + "/v2 " + full + "https://a.test", "http://169.254.170.2/v2", ""},
		{relative + ".a.test", "", "begin with a slash"},
		{full + "http://169.254.170.23/v1", "http://169.254.170.23/v1", ""},
		{full + "http://[::1]:1/v1", "http://[::1]:1/v1", ""},
		{full + "https://a.test/v1", "https://a.test/v1", ""},
		{full + "http://a.test/v1", "", "must be a URL with https"},
		{full + "http://169.254.0.1/v1", "", "must be a URL with https"},
	} {
		env := map[string]string{}
		for entry := range strings.FieldsSeq(tt.variables) {
			name, value, _ := strings.Cut(entry, "=")
			env["AWS_"+name] = value
		}
		got, err := chooseIssuer(func(name string) string { return env[name] })
		assert.Equal(t, tt.address, got.address, tt.variables)
		if err != nil || tt.fault != "" {
			assert.ErrorContains(t, err, tt.fault, tt.variables)
		}
	}
}

func TestTheFileOfATokenHasPrecedence(t *testing.T) {
	i := issuer{address: "https://a.test", token: "first", tokenFile: filepath.Join(t.TempDir(), "token")}
	require.NoError(t, os.WriteFile(i.tokenFile, []byte("rotated\n"), 0o600))
	r, err := i.request(t.Context())
	require.NoError(t, err)
	assert.Equal(t, "rotated", r.Header.Get("Authorization"))
}
