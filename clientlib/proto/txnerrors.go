package proto

import (
	"errors"

	"odradek/core/errcode"
)

// Error codes that are specific to transactions.
const (
	invalidTxnState          = errcode.InvalidTxnState
	invalidProducerIDMapping = errcode.Code(49)
	invalidTxnTimeout        = errcode.Code(50)
	concurrentTransactions   = errcode.Code(51)
	txnIDNotAuthorized       = errcode.TxnIDAuthorizationFailed
	operationNotAttempted    = errcode.Code(55)
	producerFenced           = errcode.Code(90)
	transactionAbortable     = errcode.Code(120)
)

// Causes of transaction errors.
var (
	// ErrAborted means that a transaction was aborted or must be. None of its records become visible, and the next
	// transaction may succeed.
	ErrAborted = errors.New("the transaction was aborted")
	// ErrFenced means that another producer has taken the transactional ID, so this one cannot begin any more
	// transactions.
	ErrFenced = errors.New("the producer was fenced")

	errNoTxn    = errors.New("no transaction is open")
	errTxnOpen  = errors.New("a transaction is already open")
	errTxnEnded = errors.New("this transaction has ended, and the producer has begun a later one")
	errTxnLate  = errors.New("the transaction exceeded transaction.timeout.ms")
)

// fences reports whether an error code means that another producer has the transactional ID. If the epochs were
// exhausted, that producer has a different producer ID.
func fences(code errcode.Code) bool {
	return code == producerFenced || code == errcode.InvalidProducerEpoch || code == invalidProducerIDMapping
}

// fatalForProducer reports whether an error code means that no further transaction of the producer can succeed.
func fatalForProducer(code errcode.Code) bool {
	return fences(code) || code == invalidTxnState || code == txnIDNotAuthorized
}
