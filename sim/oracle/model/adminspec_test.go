package model

const adminsNotModelled = " " +
	// Simulated connections have a fixed principal, and no simulated node has a key for delegation tokens.
	"SaslHandshake SaslAuthenticate CreateDelegationToken RenewDelegationToken ExpireDelegationToken " +
	"DescribeDelegationToken " +
	// The simulator does not run node/telemetry, which serves these.
	"GetTelemetrySubscriptions PushTelemetry " +
	// The package election and the oracles Q1 to V5 check the quorum's messages.
	"Vote BeginQuorumEpoch EndQuorumEpoch FetchSnapshot UpdateRaftVoter " +
	// The model checks the request inside an envelope, and the package precondition checks a controller's record.
	"Envelope ControllerRegistration " +
	// The host serves it. The model checks that brokers advertise it, and package tablecheck checks its results.
	"ManageIceberg " +
	// The packages tiercheck and mirrorcheck check the results of Odradek's own requests.
	"AlterTier ManageTier RestoreBackup MirrorAppend AlterMirror DescribeMirrors "
