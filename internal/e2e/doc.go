// Package e2e has the end-to-end tests, which run real processes, third-party clients and Apache Kafka. It is a
// separate module, so that the broker does not depend on those clients. The longer checks are programs in cmd, which
// scripts/e2e runs.
package e2e
