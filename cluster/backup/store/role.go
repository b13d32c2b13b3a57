package store

import (
	"cmp"
	"context"
	"encoding/json"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"sync"
	"time"
)

// role caches a role's temporary credentials.
type role struct {
	mu             sync.Mutex // held while credentials are fetched
	key            credentials
	renew, expires time.Time
}

// errRoleExpired is a temporary error, because the next attempt fetches new credentials.
var errRoleExpired = errors.New("S3 refuses the key of the role as expired")

// key returns the credentials for a request: from the file or the environment, or else from the role.
func (c *client) key(ctx context.Context, now time.Time) (credentials, error) {
	key, err := readCredentials(c.settings.CredentialsFile)
	switch {
	case errors.Is(err, errNoKey):
		return c.role.current(ctx, c.transport, now)
	case err != nil:
		return key, permanent{err}
	}
	return key, nil
}

// current returns the role's credentials, renewing them once half of their remaining lifetime has passed. If renewal
// fails, the old credentials are used until they expire.
func (r *role) current(ctx context.Context, transport *http.Transport, now time.Time) (credentials, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if now.Before(r.renew) {
		return r.key, nil
	}
	from, err := chooseIssuer(os.Getenv)
	if err != nil {
		return credentials{}, permanent{err}
	}
	g, err := fetchGrant(ctx, transport, from)
	if err == nil {
		r.key, r.expires = credentials{g.AccessKeyID, g.SecretAccessKey, g.Token}, g.Expiration
	} else if !now.Before(r.expires) {
		return credentials{}, fmt.Errorf("get the key of the role from %s: %w", hostOf(from.address), err)
	}
	r.renew = now.Add(r.expires.Sub(now) / 2)
	return r.key, nil
}

// forget makes the next request fetch new credentials, and reports whether the role has ever supplied any.
func (r *role) forget() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.renew, r.expires = time.Time{}, time.Time{}
	return r.key.id != ""
}

// grant is an issuer's reply: XML from STS, or JSON from an agent. It omits the error message, which may echo the
// token.
type grant struct {
	AccessKeyID     string    `xml:"AssumeRoleWithWebIdentityResult>Credentials>AccessKeyId"`
	SecretAccessKey string    `xml:"AssumeRoleWithWebIdentityResult>Credentials>SecretAccessKey"`
	Token           string    `xml:"AssumeRoleWithWebIdentityResult>Credentials>SessionToken"`
	Expiration      time.Time `xml:"AssumeRoleWithWebIdentityResult>Credentials>Expiration"`
	Code            string    `xml:"Error>Code"`
}

// fetchGrant makes a single request to an issuer. It does not follow redirects.
func fetchGrant(ctx context.Context, transport *http.Transport, from issuer) (g grant, err error) {
	request, err := from.request(ctx)
	if err != nil {
		return g, permanent{err}
	}
	request.Close = true
	decode := xml.Unmarshal
	if from.roleARN == "" {
		decode, transport = json.Unmarshal, transport.Clone()
		transport.Proxy = nil // a proxy cannot reach the agent, and must not see its token
	}
	reply, err := transport.RoundTrip(request)
	if err != nil {
		return g, err
	}
	defer reply.Body.Close()
	body, err := io.ReadAll(io.LimitReader(reply.Body, maxReplyBytes))
	if err != nil {
		return g, err
	}
	err = decode(body, &g)
	switch {
	case reply.StatusCode != http.StatusOK:
		return g, issuerError(reply.StatusCode, g.Code)
	case err != nil || g.AccessKeyID == "" || g.SecretAccessKey == "":
		return g, permanent{errors.New("the reply has no key: correct the address")}
	}
	return g, nil
}

// issuerError returns the error for a rejected request. STS reports some temporary errors with status 400.
func issuerError(status int, code string) error {
	err := fmt.Errorf("%d %.64s", status, cmp.Or(code, http.StatusText(status)))
	if temporary(&s3Error{status: status}) || code == "Throttling" || code == "IDPCommunicationError" {
		return err
	}
	err = fmt.Errorf("%w: check the token, and that the role trusts it", err)
	// This code is worth a retry, because STS also returns it if it times out fetching the provider's keys.
	if code == "InvalidIdentityToken" {
		return err
	}
	return permanent{err}
}
