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

// role keeps the temporary key of a role.
type role struct {
	mu             sync.Mutex // held while a key is fetched
	key            credentials
	renew, expires time.Time
}

// errRoleExpired is temporary, because the next attempt fetches a new key.
var errRoleExpired = errors.New("S3 refuses the key of the role as expired")

// key returns the key for a request: that of the file or the variables, or else that of the role.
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

// current renews the key when half of its remaining time has passed. If that fails, the old key serves until it
// expires.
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

// forget makes the next request fetch a key, and reports whether the role is in use.
func (r *role) forget() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.renew, r.expires = time.Time{}, time.Time{}
	return r.key.id != ""
}

// grant is the reply of an issuer: XML from STS, and JSON from an agent. The message of an error is left out, because
// it may repeat the token.
type grant struct {
	AccessKeyID     string    `xml:"AssumeRoleWithWebIdentityResult>Credentials>AccessKeyId"`
	SecretAccessKey string    `xml:"AssumeRoleWithWebIdentityResult>Credentials>SecretAccessKey"`
	Token           string    `xml:"AssumeRoleWithWebIdentityResult>Credentials>SessionToken"`
	Expiration      time.Time `xml:"AssumeRoleWithWebIdentityResult>Credentials>Expiration"`
	Code            string    `xml:"Error>Code"`
}

// fetchGrant asks an issuer once. It follows no redirection.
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

// issuerError returns the error for a refusal. STS sends some temporary ones with the status 400.
func issuerError(status int, code string) error {
	err := fmt.Errorf("%d %.64s", status, cmp.Or(code, http.StatusText(status)))
	if temporary(&refusal{status: status}) || code == "Throttling" || code == "IDPCommunicationError" {
		return err
	}
	err = fmt.Errorf("%w: check the token, and that the role trusts it", err)
	if code == "InvalidIdentityToken" { // STS also says so if it cannot get the provider's keys in time
		return err
	}
	return permanent{err}
}
