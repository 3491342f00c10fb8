// Package producer holds the idempotence and transaction state of one partition: the epoch and the latest sequence
// numbers of each producer, and the open transactions. Start reading at State.
package producer
