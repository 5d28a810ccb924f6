package s3

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/xml"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"os"
	"regexp"

	"example.org/classicha.git/heartbeatd/network/resolve"
	"example.org/classicha.git/internal/wording"
)

// Refusal is an answer of the store that reports an error.
type Refusal struct {
	Code   string
	status int
	cause  string
}

func (r *Refusal) Error() string { return r.cause }

const errorCode = `^[A-Za-z.]{1,40}$`

// refusal uses only the code of an error, because its message may quote the credentials.
func (s *Store) refusal(status int, body []byte) error {
	var reply struct{ Code string }
	answer := fmt.Sprint("HTTP ", status)
	if xml.Unmarshal(body, &reply) == nil && regexp.MustCompile(errorCode).MatchString(reply.Code) {
		answer += " " + reply.Code
	}
	cause := "the store reports an error"
	switch code := reply.Code; {
	case code == "RequestTimeTooSkewed", code == "RequestExpired":
		cause = "the store rejects the time of this node's clock; set the clock"
	case code == "ExpiredToken", code == "TokenRefreshRequired":
		cause = "the credentials in " + s.bucket.Secrets + " have expired; replace them"
	case code == "InvalidAccessKeyId", code == "SignatureDoesNotMatch", code == "InvalidToken", code == "InvalidTokenId", status == http.StatusUnauthorized:
		cause = "the store rejects the credentials in " + s.bucket.Secrets + "; replace them"
	case code == "AuthorizationHeaderMalformed", code == "InvalidRegion", status < http.StatusBadRequest:
		cause = "the bucket is in another region; check endpoint= and region="
	case code == "NoSuchBucket":
		cause = "the bucket does not exist; create it"
	case status == http.StatusForbidden:
		cause = "access is denied; check the credentials in " + s.bucket.Secrets + ", and their rights to list the bucket and to get and put objects"
	case isRateLimit(status, code):
		cause = "the store limits the rate of requests"
	case status == http.StatusConflict:
		cause = "the store reports conflicting writes"
	case status == http.StatusNotImplemented:
		cause = "the store does not support conditional writes; use another store"
	}
	return &Refusal{reply.Code, status, cause + " (" + answer + ")"}
}

func isRateLimit(status int, code string) bool {
	return status == http.StatusTooManyRequests || code == "SlowDown" || code == "SlowDownRead" || code == "SlowDownWrite"
}

// unreachable leaves out ports and times, so that a repeated failure has the same text.
func unreachable(u *url.URL, err error) error {
	host := u.Hostname()
	invalid, _ := errors.AsType[x509.CertificateInvalidError](err)
	switch certificate, untrusted := errors.AsType[*tls.CertificateVerificationError](err); {
	case len(resolve.Default.Known("ip", host)) == 0:
		return fmt.Errorf("%s cannot be resolved; repair DNS", host)
	case invalid.Cert != nil && invalid.Reason == x509.Expired:
		return fmt.Errorf("the certificate of %s is not valid at the time of this node's clock; check both", host)
	case untrusted:
		return fmt.Errorf("the certificate of %s is not trusted; install ca-certificates or the store's authority (%s)", host, wording.OneLine(certificate.Err.Error()))
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, os.ErrDeadlineExceeded):
		return fmt.Errorf("%s does not answer within %v; the store is unreachable or too slow", u.Host, Timeout)
	}
	if op, ok := errors.AsType[*net.OpError](err); ok {
		return fmt.Errorf("%s cannot be reached: %w", u.Host, op.Err)
	}
	return fmt.Errorf("%s gives no valid answer over %s; check endpoint= and the store", u.Host, u.Scheme)
}
