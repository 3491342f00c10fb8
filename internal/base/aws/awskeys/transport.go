package awskeys

import (
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"
)

// Host returns the host name of an AWS service in a region.
func Host(service, region string) string {
	if strings.HasPrefix(region, "cn-") {
		return service + "." + region + ".amazonaws.com.cn"
	}
	return service + "." + region + ".amazonaws.com"
}

// NewTransport returns a transport without timeouts of its own: each request ends with its context.
func NewTransport(proxy func(*http.Request) (*url.URL, error)) *http.Transport {
	return &http.Transport{
		Proxy:               proxy,
		DialContext:         (&net.Dialer{Timeout: time.Minute, KeepAlive: 15 * time.Second}).DialContext,
		TLSHandshakeTimeout: time.Minute, // a connection attempt can outlive its request
		MaxIdleConnsPerHost: 32,
		IdleConnTimeout:     15 * time.Second, // S3 closes idle connections after 20 seconds
		DisableCompression:  true,
	}
}
