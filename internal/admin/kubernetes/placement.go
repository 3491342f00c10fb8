package kubernetes

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"strconv"
	"strings"

	"odradek/core/base/properties"
)

// placement describes the broker properties that depend on where Kubernetes has put a pod.
type placement struct {
	pod, node string
	rackLabel string // the node label that holds the rack; empty without rack awareness

	service      string   // the pod's external Service; empty without external access
	advertised   string   // advertised.listeners, without the external listener
	addresses    []string // HOST or HOST:PORT, by pod ordinal
	domain       string
	addressTypes []string // types of node addresses, in order of preference
}

// needsNode reports whether properties reads the Node object, which requires a ClusterRole.
func (p *placement) needsNode() bool { return p.rackLabel != "" || len(p.addressTypes) > 0 }

// properties returns the text of the pod's properties file.
func (p *placement) properties(n *node, s *service) (string, error) {
	text := "# Written by the init container.\n"
	if p.rackLabel != "" {
		rack := n.Metadata.Labels[p.rackLabel]
		if rack == "" {
			return "", fmt.Errorf("node %s has no label %s; label the node, or change rackAwareness.nodeLabel",
				p.node, p.rackLabel)
		}
		text += "broker.rack=" + properties.Escape(rack) + "\n"
	}
	if p.service != "" {
		address, err := p.externalAddress(n, s)
		if err != nil {
			return "", err
		}
		text += "advertised.listeners=" + properties.Escape(p.advertised+",EXTERNAL://"+address) + "\n"
	}
	return text, nil
}

// externalAddress returns the HOST:PORT at which clients outside the Kubernetes cluster reach the pod.
func (p *placement) externalAddress(n *node, s *service) (string, error) {
	if len(s.Spec.Ports) != 1 {
		return "", fmt.Errorf("service %s has %d ports, expected one", p.service, len(s.Spec.Ports))
	}
	port := s.Spec.Ports[0].Port
	if s.Spec.Type == "NodePort" {
		port = s.Spec.Ports[0].NodePort
	}
	host, err := p.externalHost(n, s)
	if _, _, noPort := net.SplitHostPort(host); noPort == nil {
		return host, err
	}
	return net.JoinHostPort(strings.Trim(host, "[]"), strconv.Itoa(port)), err
}

// externalHost returns a host, or an entry of addresses, which may include a port.
func (p *placement) externalHost(n *node, s *service) (string, error) {
	switch {
	case len(p.addresses) > 0:
		ordinal, err := strconv.Atoi(p.pod[strings.LastIndexByte(p.pod, '-')+1:])
		if err != nil || ordinal >= len(p.addresses) {
			return "", fmt.Errorf("external.addresses has no entry for pod %s; add one", p.pod)
		}
		return p.addresses[ordinal], nil
	case p.domain != "":
		return p.pod + "." + p.domain, nil
	case s.Spec.Type == "NodePort":
		for _, wanted := range p.addressTypes {
			for _, a := range n.Status.Addresses {
				if a.Type == wanted {
					return a.Address, nil
				}
			}
		}
		return "", fmt.Errorf("node %s has no address of type %s; change external.nodeAddressTypes", p.node,
			strings.Join(p.addressTypes, " or "))
	}
	for _, ingress := range s.Status.LoadBalancer.Ingress {
		if host := cmp.Or(ingress.Hostname, ingress.IP); host != "" {
			return host, nil
		}
	}
	return "", errors.New("the load balancer of service " + p.service + " has no address yet; check the events of " +
		"the service, or set external.addresses")
}
