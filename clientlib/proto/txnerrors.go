package proto

import (
	"errors"

	"odradek/core/errcode"
)

// Error codes that only transactions meet.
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

// Causes of errors of transactions.
var (
	// ErrAborted is why a transaction cannot be committed, or was not: nothing of it is visible. The
	// next one may succeed.
	ErrAborted = errors.New("the transaction was aborted")
	// ErrFenced is why a producer can begin no transaction any more: another one has its
	// transactional id.
	ErrFenced = errors.New("the producer was fenced")

	errNoTxn    = errors.New("no transaction is open")
	errTxnOpen  = errors.New("a transaction is already open")
	errTxnEnded = errors.New("this transaction has ended, and the producer has begun a later one")
	errTxnLate  = errors.New("the transaction exceeded transaction.timeout.ms")
)

// fences reports whether a refusal of the coordinator means that another producer has the
// transactional id. If the one before had used up its epochs, the next one has another producer id.
func fences(code errcode.Code) bool {
	return code == producerFenced || code == errcode.InvalidProducerEpoch || code == invalidProducerIDMapping
}

// endsProducer reports whether after a refusal no transaction of the producer can succeed.
func endsProducer(code errcode.Code) bool {
	return fences(code) || code == invalidTxnState || code == txnIDNotAuthorized
}
