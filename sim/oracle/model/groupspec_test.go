package model

// Package sharecheck checks the delivery state of share groups: who holds a record, and what the share coordinators
// store. The model does not define the other fields of these responses.
const groupsNotModelled = `
	ShareFetch ShareAcknowledge InitializeShareGroupState ReadShareGroupState WriteShareGroupState DeleteShareGroupState
	ReadShareGroupStateSummary`
