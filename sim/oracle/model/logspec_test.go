package model

const logsNotModelled = `
	TxnOffsetCommit`
