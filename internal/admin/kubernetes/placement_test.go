package kubernetes

import (
	"encoding/json"
	"strings"
	"testing"

	"odradek/core/base/properties"
)

func TestPlacement(t *testing.T) {
	const (
		nodePort = `{"spec": {"type": "NodePort", "ports": [{"port": 9095, "nodePort": 30001}]}}`
		pending  = `{"spec": {"type": "LoadBalancer", "ports": [{"port": 9095, "nodePort": 30001}]}}`
	)
	balancer := func(ingress string) string {
		return strings.TrimSuffix(pending, "}") + `, "status": {"loadBalancer": {"ingress": [` + ingress + `]}}}`
	}
	var n node
	if err := json.Unmarshal([]byte(`{"metadata": {"labels": {"zone": "a"}}, "status": {"addresses": [
		{"type": "InternalIP", "address": "fd00::1"},
		{"type": "ExternalIP", "address": "192.0.2.1"}]}}`), &n); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		p             placement
		service, want string
	}{
		{placement{rackLabel: "zone"}, "", "broker.rack=a"},
		{placement{rackLabel: "region"}, "", "has no label region"},
		{placement{addressTypes: []string{"ExternalIP", "InternalIP"}}, nodePort,
			"=A://a:1,EXTERNAL://192.0.2.1:30001"},
		{placement{addressTypes: []string{"ExternalDNS", "InternalIP"}}, nodePort, "EXTERNAL://[fd00::1]:30001"},
		{placement{addressTypes: []string{"ExternalDNS"}}, nodePort, "no address of type ExternalDNS"},
		{placement{domain: "example.test"}, nodePort, "EXTERNAL://shop-1.example.test:30001"},
		{placement{domain: "example.test"}, pending, "EXTERNAL://shop-1.example.test:9095"},
		{placement{addresses: []string{"a", "b"}}, pending, "EXTERNAL://b:9095"},
		{placement{addresses: []string{"a", "b:443"}}, nodePort, "EXTERNAL://b:443"},
		{placement{addresses: []string{"a", "[fd00::2]"}}, nodePort, "EXTERNAL://[fd00::2]:30001"},
		{placement{addresses: []string{"a"}}, nodePort, "no entry for pod shop-1"},
		{placement{}, pending, "has no address yet"},
		{placement{}, balancer(`{"ip": "192.0.2.2"}`), "EXTERNAL://192.0.2.2:9095"},
		{placement{}, balancer(`{"ip": "192.0.2.2", "hostname": "lb.test"}`), "EXTERNAL://lb.test:9095"},
		{placement{}, `{}`, "has 0 ports"},
	} {
		var s service
		if c.p.pod, c.p.advertised = "shop-1", "A://a:1"; c.service != "" {
			c.p.service = "shop-1-external"
			if err := json.Unmarshal([]byte(c.service), &s); err != nil {
				t.Fatal(err)
			}
		}
		text, err := c.p.properties(&n, &s)
		got := ""
		if err != nil {
			got = err.Error()
		} else if parsed, _ := properties.Parse(text); len(parsed) == 1 {
			got = parsed[0].Key + "=" + parsed[0].Value
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("%+v with %s: got %q, want %q", c.p, c.service, got, c.want)
		}
	}
}
