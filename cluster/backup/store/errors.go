package store

import (
	"encoding/xml"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"slices"
	"strings"
)

// s3Error is an error reply from S3. It omits the reply's other fields, because they may echo the session token.
type s3Error struct {
	XMLName       xml.Name `xml:"Error"`
	Code, Message string
	status        int
}

// parseS3Error returns the error in a reply. Its Code is "" if the body contains no error.
func parseS3Error(reply *http.Response, body []byte) *s3Error {
	r := &s3Error{status: reply.StatusCode}
	_ = xml.Unmarshal(body, r)
	return r
}

// remedies holds advice for the error codes that misconfiguration causes.
var remedies = map[string]string{
	"NoSuchBucket":                 "create the bucket, or correct its name",
	"InvalidAccessKeyId":           "correct the access key id",
	"SignatureDoesNotMatch":        "correct the secret access key",
	"ExpiredToken":                 "renew the key",
	"AccessDenied":                 "give the key the right to this request",
	"AuthorizationHeaderMalformed": "correct s3-region",
	"PermanentRedirect":            "set s3-endpoint and s3-region to those of the bucket",
	"TemporaryRedirect":            "set s3-endpoint and s3-region to those of the bucket",
	"RequestTimeTooSkewed":         "correct the clock of this machine",
}

func (r *s3Error) Error() string {
	var text strings.Builder
	fmt.Fprintf(&text, "%d %.64s", r.status, r.Code)
	for _, more := range []string{strings.TrimSuffix(r.Message, "."), remedies[r.Code]} {
		if more != "" {
			fmt.Fprintf(&text, ": %.200s", more)
		}
	}
	return text.String()
}

// Is makes AccessDenied match fs.ErrPermission, as it would for a directory.
func (r *s3Error) Is(target error) bool {
	return target == fs.ErrPermission && r.Code == "AccessDenied"
}

// permanent marks a client-side error that a retry would not fix.
type permanent struct{ error }

// temporary reports whether a request may succeed if it is retried.
func temporary(err error) bool {
	r, refused := errors.AsType[*s3Error](err)
	if !refused {
		return !errors.As(err, new(permanent))
	}
	switch r.status {
	case http.StatusOK, http.StatusTemporaryRedirect, http.StatusRequestTimeout, http.StatusTooManyRequests:
		return true
	case http.StatusNotImplemented, http.StatusInsufficientStorage:
		return false
	}
	return r.status >= http.StatusInternalServerError || slices.Contains(temporaryCodes, r.Code)
}

// temporaryCodes have status 400 or 409, but AWS asks clients to retry them.
var temporaryCodes = []string{"RequestTimeout", "OperationAborted", "ConditionalRequestConflict", "BadDigest"}

// unlessGone returns the error from a deletion, or nil if there was nothing to delete.
func unlessGone(err error) error {
	r, refused := errors.AsType[*s3Error](err)
	if refused && (r.Code == "NoSuchKey" || r.Code == "NoSuchUpload") {
		return nil
	}
	return err
}
