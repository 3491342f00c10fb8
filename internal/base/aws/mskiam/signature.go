package mskiam

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"net/url"
	"strings"
	"time"

	"github.com/minio/minio-go/v7/pkg/credentials"
)

const (
	algorithm = "AWS4-HMAC-SHA256"
	userAgent = "odradek"
)

// presign returns the query of a Signature Version 4 request for the action kafka-cluster:Connect. The S3 library can
// presign only requests to S3.
func presign(keys *credentials.Value, host, region string, now time.Time) url.Values {
	stamp := now.UTC().Format("20060102T150405Z")
	scope := stamp[:8] + "/" + region + "/kafka-cluster/aws4_request"
	query := url.Values{"Action": {"kafka-cluster:Connect"}, "X-Amz-Algorithm": {algorithm},
		"X-Amz-Credential": {keys.AccessKeyID + "/" + scope}, "X-Amz-Date": {stamp}, "X-Amz-Expires": {"900"},
		"X-Amz-SignedHeaders": {"host"}}
	if keys.SessionToken != "" {
		query.Set("X-Amz-Security-Token", keys.SessionToken)
	}
	request := fmt.Appendf(nil, "GET\n/\n%s\nhost:%s\n\nhost\n%x", encode(query), host, sha256.Sum256(nil))
	text := fmt.Sprintf("%s\n%s\n%s\n%x", algorithm, stamp, scope, sha256.Sum256(request))
	// The parts of the scope derive the signing key, which then signs the text.
	sum := []byte("AWS4" + keys.SecretAccessKey)
	for _, part := range append(strings.Split(scope, "/"), text) {
		mac := hmac.New(sha256.New, sum)
		mac.Write([]byte(part))
		sum = mac.Sum(nil)
	}
	query.Set("X-Amz-Signature", hex.EncodeToString(sum))
	return query
}

func encode(query url.Values) string { return strings.ReplaceAll(query.Encode(), "+", "%20") }

// message returns the client's message of the mechanism AWS_MSK_IAM.
func message(keys *credentials.Value, host, region string, now time.Time) string {
	fields := map[string]string{"version": "2020_10_22", "host": host, "user-agent": userAgent}
	for name, values := range presign(keys, host, region, now) {
		fields[strings.ToLower(name)] = values[0]
	}
	text, _ := json.Marshal(fields) // strings always encode
	return string(text)
}

// token returns the token for the mechanism OAUTHBEARER. It contains a URL, which the client never requests.
func token(keys *credentials.Value, region string, now time.Time) string {
	host := "kafka." + region + ".amazonaws.com"
	query := presign(keys, host, region, now)
	query.Set("User-Agent", userAgent)
	return base64.RawURLEncoding.EncodeToString([]byte("https://" + host + "/?" + encode(query)))
}
