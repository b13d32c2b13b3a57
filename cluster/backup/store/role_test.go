package store

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/backup/store/storetest"
)

// mockExpiry is the end of all keys of issue.
var mockExpiry = time.Date(2200, 1, 1, 0, 0, 0, 0, time.UTC)

// issue is a mock of both kinds of issuers. The session token repeats the token of the request.
func issue(w http.ResponseWriter, r *http.Request) {
	token := r.Header.Get("Authorization")
	format := `{"AccessKeyId": %q, "SecretAccessKey": "s", "Token": %q, "Expiration": %q}`
	if r.PostFormValue("Action") == "AssumeRoleWithWebIdentity" && r.PostFormValue("RoleArn") == "arn" {
		token = r.PostFormValue("WebIdentityToken")
		format = `<AssumeRoleWithWebIdentityResponse xmlns="https://sts.amazonaws.com/doc/2011-06-15/">
			<AssumeRoleWithWebIdentityResult><Credentials><AccessKeyId>%s</AccessKeyId>
			<SecretAccessKey>s</SecretAccessKey><SessionToken>%s</SessionToken><Expiration>%s</Expiration>
			</Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>`
	}
	switch token {
	case "revoked":
		http.Error(w, "<ErrorResponse><Error><Message>revoked</Message></Error></ErrorResponse>", http.StatusForbidden)
	case "overload":
		w.WriteHeader(http.StatusServiceUnavailable)
	case "astray":
		fmt.Fprint(w, "<html>Welcome</html>")
	default:
		fmt.Fprintf(w, format, storetest.KeyID, token, mockExpiry.Format(time.RFC3339))
	}
}

// withRoles runs a test with each kind of issuer. It clears the variables of the machine, which may name a real one.
func withRoles(t *testing.T, test func(t *testing.T, s *s3Store, bucket *storetest.Mock, setToken func(string))) {
	for _, entry := range os.Environ() {
		name, _, _ := strings.Cut(entry, "=")
		if strings.HasPrefix(name, "AWS_") {
			t.Setenv(name, "")
		}
	}
	server := httptest.NewServer(http.HandlerFunc(issue))
	defer server.Close()
	for addressVariable, fileVariable := range map[string]string{
		"AWS_ENDPOINT_URL_STS":               "AWS_WEB_IDENTITY_TOKEN_FILE",
		"AWS_CONTAINER_CREDENTIALS_FULL_URI": "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE",
	} {
		t.Run(addressVariable, func(t *testing.T) {
			file, bucket := filepath.Join(t.TempDir(), "token"), storetest.StartMock(t)
			t.Setenv(addressVariable, server.URL)
			t.Setenv(fileVariable, file)
			t.Setenv("AWS_ROLE_ARN", "arn")
			bucket.Settings.CredentialsFile = ""
			test(t, openBucket(t, bucket.Settings, 100, patient).(*s3Store), bucket, func(token string) {
				require.NoError(t, os.WriteFile(file, []byte(token+"\n"), 0o600))
			})
		})
	}
}

func TestTheKeyOfARoleIsRenewedBeforeItExpires(t *testing.T) {
	withRoles(t, func(t *testing.T, s *s3Store, _ *storetest.Mock, setToken func(string)) {
		for _, tt := range []struct {
			minutesLeft time.Duration
			token, want string
		}{{60, "a", "a"}, {31, "b", "a"}, {30, "b", "b"}, {10, "overload", "b"}, {0, "overload", ""}} {
			setToken(tt.token)
			key, err := s.key(t.Context(), mockExpiry.Add(-tt.minutesLeft*time.Minute))
			assert.Equal(t, tt.want, key.token, tt)
			assert.Equal(t, tt.want == "", err != nil && temporary(err), tt)
		}
	})
}

func TestAnUploadOutlivesTheKeyOfItsRole(t *testing.T) {
	withRoles(t, func(t *testing.T, s *s3Store, bucket *storetest.Mock, setToken func(string)) {
		setToken("old")
		roundTrip(t, s, "a", noise(1))
		setToken("new")
		bucket.SetFault(func(w http.ResponseWriter, r *http.Request, serve http.HandlerFunc) {
			if r.URL.Query().Get("partNumber") == "2" && r.Header.Get("X-Amz-Security-Token") != "new" {
				storetest.Refuse(w, http.StatusBadRequest, "ExpiredToken")
				return
			}
			serve(w, r)
		})
		roundTrip(t, s, "b", noise(250))
	})
}

func TestTheErrorOfARoleHasTheCureAndNoToken(t *testing.T) {
	withRoles(t, func(t *testing.T, s *s3Store, _ *storetest.Mock, setToken func(string)) {
		for token, want := range map[string]string{"revoked": "403 Forbidden: check", "astray": "has no key"} {
			setToken(token)
			_, err := s.List(t.Context())
			require.ErrorContains(t, err, want)
			assert.NotContains(t, err.Error(), token)
		}
	})
}

// AWS documents that STS may refuse a valid token when it cannot reach the identity provider.
func TestSomeRefusalsOfSTSAreTemporary(t *testing.T) {
	for code, want := range map[string]bool{"InvalidIdentityToken": true, "Throttling": true, "AccessDenied": false} {
		assert.Equal(t, want, temporary(issuerError(http.StatusBadRequest, code)), code)
	}
}
