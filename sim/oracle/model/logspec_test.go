package model

const logsNotModelled = `
	Produce Fetch ListOffsets DeleteRecords OffsetForLeaderEpoch DescribeProducers DescribeLogDirs AlterReplicaLogDirs

	InitProducerId AddPartitionsToTxn AddOffsetsToTxn EndTxn WriteTxnMarkers DescribeTransactions
	ListTransactions`
