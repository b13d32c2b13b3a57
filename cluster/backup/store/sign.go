package store

import (
	"crypto/hmac"
	"crypto/sha256"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"
)

// sign signs a request with AWS Signature Version 4, covering all headers and the body. The URL must come from
// canonical.
func (c credentials) sign(r *http.Request, body []byte, region string, now time.Time) {
	const algorithm = "AWS4-HMAC-SHA256"
	stamp, bodyHash := now.UTC().Format("20060102T150405Z"), hexHash(body)
	r.Header.Set("X-Amz-Date", stamp)
	r.Header.Set("X-Amz-Content-Sha256", bodyHash)
	if c.token != "" {
		r.Header.Set("X-Amz-Security-Token", c.token)
	}
	headers := map[string]string{"host": r.Host}
	for name := range r.Header {
		headers[strings.ToLower(name)] = r.Header.Get(name)
	}
	names := slices.Sorted(maps.Keys(headers))
	lines, signed := []string{r.Method, r.URL.EscapedPath(), r.URL.RawQuery}, strings.Join(names, ";")
	for _, name := range names {
		lines = append(lines, name+":"+headers[name])
	}
	requestHash := hexHash([]byte(strings.Join(append(lines, "", signed, bodyHash), "\n")))

	// In this chain of HMACs, those over the scope's parts derive the signing key, and the last one is the signature.
	parts := []string{stamp[:len("20060102")], region, "s3", "aws4_request"}
	scope, key := strings.Join(parts, "/"), []byte("AWS4"+c.secret)
	for _, text := range append(parts, algorithm+"\n"+stamp+"\n"+scope+"\n"+requestHash) {
		mac := hmac.New(sha256.New, key)
		mac.Write([]byte(text))
		key = mac.Sum(nil)
	}
	r.Header.Set("Authorization",
		fmt.Sprintf("%s Credential=%s/%s, SignedHeaders=%s, Signature=%x", algorithm, c.id, scope, signed, key))
}

func hexHash(b []byte) string { return fmt.Sprintf("%x", sha256.Sum256(b)) }

// canonical returns the URL of a key, or of the bucket if key is "". As signing requires, it escapes every byte except
// letters, digits and -._~, and the slashes in the path.
func canonical(bucket url.URL, key string, query url.Values) string {
	if key != "" || bucket.Path == "" {
		bucket.Path += "/" + key
	}
	bucket.RawPath = strings.NewReplacer("+", "%20", "%2F", "/").Replace(url.QueryEscape(bucket.Path))
	bucket.RawQuery = strings.ReplaceAll(query.Encode(), "+", "%20")
	return bucket.String()
}
