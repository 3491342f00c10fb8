package scenario

import (
	"odradek/core/contract"
	"odradek/core/prng"
)

// Spoils is the former name of CorruptsFile.
//
// Deprecated: Use CorruptsFile.
func (k FaultKind) Spoils(name string) bool { return k.CorruptsFile(name) }

// TeamOptions is the former name of ConsumerGroupOptions.
//
// Deprecated: Use ConsumerGroupOptions.
type TeamOptions = ConsumerGroupOptions

// Mishaps is the former name of FailureKinds.
//
// Deprecated: Use FailureKinds.
type Mishaps = FailureKinds

// KafkasTimes is the former name of KafkaHeartbeatTiming.
//
// Deprecated: Use KafkaHeartbeatTiming.
func KafkasTimes() []contract.KeyValue { return KafkaHeartbeatTiming() }

// DrawChange is the former name of RandomRollingChange.
//
// Deprecated: Use RandomRollingChange.
func (o *Options) DrawChange(rng *prng.Source) contract.KeyValue {
	return o.RandomRollingChange(rng)
}

// Spells is the former name of FaultPeriods.
//
// Deprecated: Use FaultPeriods.
type Spells = FaultPeriods

// Hardships is the former name of StressOptions.
//
// Deprecated: Use StressOptions.
type Hardships = StressOptions

// Occasion is the former name of Trigger.
//
// Deprecated: Use Trigger.
type Occasion = Trigger

// Aim is the former name of TargetedFault.
//
// Deprecated: Use TargetedFault.
type Aim = TargetedFault

// Whom is the former name of FaultTarget.
//
// Deprecated: Use FaultTarget.
type Whom = FaultTarget
