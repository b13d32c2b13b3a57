package store

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strings"
)

// issuer is a service that issues temporary credentials for a role: either STS or a container agent.
type issuer struct {
	address          string
	roleARN, session string // "" for a container agent
	token, tokenFile string // proves this server's identity; the file takes precedence
}

// ecsAgent is the host that AWS_CONTAINER_CREDENTIALS_RELATIVE_URI is defined to be relative to.
const ecsAgent = "169.254.170.2"

// localAgents lists the hosts other than loopback addresses that don't require TLS, as in the AWS SDKs.
var localAgents = []string{"localhost", ecsAgent, "169.254.170.23", "fd00:ec2::23"}

var regionName = regexp.MustCompile(`^[a-z0-9-]+$`)

// chooseIssuer returns the issuer specified by the standard environment variables, or errNoKey if they specify none. It
// does no network I/O.
func chooseIssuer(env func(string) string) (i issuer, err error) {
	i.tokenFile = env("AWS_WEB_IDENTITY_TOKEN_FILE")
	if i.tokenFile == "" {
		i.token, i.tokenFile = env("AWS_CONTAINER_AUTHORIZATION_TOKEN"), env("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE")
		i.address, err = agentAddress(env)
		return i, err
	}
	i.roleARN, i.session = env("AWS_ROLE_ARN"), cmp.Or(env("AWS_ROLE_SESSION_NAME"), "duva")
	if i.roleARN == "" {
		return i, errors.New("AWS_WEB_IDENTITY_TOKEN_FILE needs AWS_ROLE_ARN")
	}
	i.address, err = stsAddress(env)
	return i, err
}

// stsAddress returns the STS endpoint. It falls back to AWS's own endpoint only if AWS_STS_REGIONAL_ENDPOINTS asks for
// it, because another provider's token must not be sent to AWS.
func stsAddress(env func(string) string) (string, error) {
	address := cmp.Or(env("AWS_ENDPOINT_URL_STS"), env("AWS_ENDPOINT_URL"))
	region := cmp.Or(env("AWS_REGION"), env("AWS_DEFAULT_REGION"))
	if address == "" && env("AWS_STS_REGIONAL_ENDPOINTS") == "regional" && regionName.MatchString(region) {
		address = "https://sts." + region + ".amazonaws.com"
		if strings.HasPrefix(region, "cn-") {
			address += ".cn"
		}
	}
	if hostOf(address) == "" {
		return "", errors.New("AWS_WEB_IDENTITY_TOKEN_FILE needs AWS_ENDPOINT_URL_STS, a URL without a user, such as " +
			"https://sts.eu-west-1.amazonaws.com")
	}
	return address, nil
}

func agentAddress(env func(string) string) (string, error) {
	path, address := env("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"), env("AWS_CONTAINER_CREDENTIALS_FULL_URI")
	host := hostOf(address)
	ip, _ := netip.ParseAddr(host) // a hostname yields the zero address
	switch {
	case strings.HasPrefix(path, "/"):
		return "http://" + ecsAgent + path, nil
	case path != "":
		return "", errors.New("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI must begin with a slash")
	case address == "":
		return "", errNoKey
	case ip.IsLoopback(), slices.Contains(localAgents, host), host != "" && strings.HasPrefix(address, "https:"):
		return address, nil
	}
	return "", errors.New("AWS_CONTAINER_CREDENTIALS_FULL_URI must be a URL with https, a loopback address, " +
		"or the address of the agent of ECS or EKS")
}

// hostOf returns the host of an HTTP or HTTPS URL without user info, or "" for any other string.
func hostOf(address string) string {
	u, err := url.Parse(address)
	if err != nil || u.User != nil || u.Scheme != "http" && u.Scheme != "https" {
		return ""
	}
	return u.Hostname()
}

// request builds the request for credentials. It rereads the token each time, because the platform rotates it.
func (i issuer) request(ctx context.Context) (*http.Request, error) {
	token := i.token
	if i.tokenFile != "" {
		text, err := os.ReadFile(i.tokenFile)
		if err != nil {
			return nil, fmt.Errorf("read the token: %w", err)
		}
		token = strings.TrimSpace(string(text))
	}
	if i.roleARN == "" {
		r, err := http.NewRequestWithContext(ctx, http.MethodGet, i.address, nil)
		if err == nil && token != "" {
			r.Header.Set("Authorization", token)
		}
		return r, err
	}
	form := url.Values{
		"Action": {"AssumeRoleWithWebIdentity"}, "Version": {"2011-06-15"},
		"RoleArn": {i.roleARN}, "RoleSessionName": {i.session}, "WebIdentityToken": {token},
	}
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, i.address, strings.NewReader(form.Encode()))
	if err == nil {
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	}
	return r, err
}
