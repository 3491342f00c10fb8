// Package net has no code. The packages below it implement the Kafka protocol on connections.
//
//   - wire is the state machine of one connection, and codec compresses records. Both are pure, so the simulator runs
//     them too.
//   - tcp runs wire in production, on real sockets.
//   - secure, oauth, kerberos and sasl implement TLS, and authentication with external services.
//   - loglimit limits the rate of repeated log records.
package net
