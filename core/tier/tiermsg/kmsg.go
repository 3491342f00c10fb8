package tiermsg

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/api"
	"odradek/core/icebergmsg"
	"odradek/core/mirror"
)

// RequestForKey is kmsg.RequestForKey for Kafka's requests and Odradek's own.
func RequestForKey(key api.Key) kmsg.Request {
	switch key {
	case api.AlterTier:
		return &AlterTierRequest{}
	case api.ManageTier:
		return &ManageTierRequest{}
	case api.RestoreBackup:
		return &RestoreBackupRequest{}
	case api.ManageIceberg:
		return &icebergmsg.Request{}
	}
	if req := mirror.RequestForKey(key); req != nil {
		return req
	}
	return kmsg.RequestForKey(int16(key))
}

// The methods of kmsg.Request and kmsg.Response.

func (*AlterTierRequest) Key() int16                 { return int16(api.AlterTier) }
func (*AlterTierRequest) MaxVersion() int16          { return 0 }
func (*AlterTierRequest) IsFlexible() bool           { return true }
func (m *AlterTierRequest) SetVersion(v int16)       { m.Version = v }
func (m *AlterTierRequest) GetVersion() int16        { return m.Version }
func (m *AlterTierRequest) AppendTo(b []byte) []byte { return write(b, m) }
func (m *AlterTierRequest) ReadFrom(b []byte) error  { return read(b, m) }
func (m *AlterTierRequest) ResponseKind() kmsg.Response {
	return &AlterTierResponse{Version: m.Version}
}

func (*AlterTierResponse) Key() int16                 { return int16(api.AlterTier) }
func (*AlterTierResponse) MaxVersion() int16          { return 0 }
func (*AlterTierResponse) IsFlexible() bool           { return true }
func (m *AlterTierResponse) SetVersion(v int16)       { m.Version = v }
func (m *AlterTierResponse) GetVersion() int16        { return m.Version }
func (m *AlterTierResponse) AppendTo(b []byte) []byte { return write(b, m) }
func (m *AlterTierResponse) ReadFrom(b []byte) error  { return read(b, m) }
func (m *AlterTierResponse) RequestKind() kmsg.Request {
	return &AlterTierRequest{Version: m.Version}
}

func (*ManageTierRequest) Key() int16                 { return int16(api.ManageTier) }
func (*ManageTierRequest) MaxVersion() int16          { return 0 }
func (*ManageTierRequest) IsFlexible() bool           { return true }
func (m *ManageTierRequest) SetVersion(v int16)       { m.Version = v }
func (m *ManageTierRequest) GetVersion() int16        { return m.Version }
func (m *ManageTierRequest) AppendTo(b []byte) []byte { return write(b, m) }
func (m *ManageTierRequest) ReadFrom(b []byte) error  { return read(b, m) }
func (m *ManageTierRequest) ResponseKind() kmsg.Response {
	return &ManageTierResponse{Version: m.Version}
}

func (*ManageTierResponse) Key() int16                 { return int16(api.ManageTier) }
func (*ManageTierResponse) MaxVersion() int16          { return 0 }
func (*ManageTierResponse) IsFlexible() bool           { return true }
func (m *ManageTierResponse) SetVersion(v int16)       { m.Version = v }
func (m *ManageTierResponse) GetVersion() int16        { return m.Version }
func (m *ManageTierResponse) AppendTo(b []byte) []byte { return write(b, m) }
func (m *ManageTierResponse) ReadFrom(b []byte) error  { return read(b, m) }
func (m *ManageTierResponse) RequestKind() kmsg.Request {
	return &ManageTierRequest{Version: m.Version}
}

func (*RestoreBackupRequest) Key() int16           { return int16(api.RestoreBackup) }
func (*RestoreBackupRequest) MaxVersion() int16    { return 0 }
func (*RestoreBackupRequest) IsFlexible() bool     { return true }
func (m *RestoreBackupRequest) SetVersion(v int16) { m.Version = v }
func (m *RestoreBackupRequest) GetVersion() int16  { return m.Version }
func (m *RestoreBackupRequest) ResponseKind() kmsg.Response {
	return &RestoreBackupResponse{Version: m.Version}
}

func (*RestoreBackupResponse) Key() int16                 { return int16(api.RestoreBackup) }
func (*RestoreBackupResponse) MaxVersion() int16          { return 0 }
func (*RestoreBackupResponse) IsFlexible() bool           { return true }
func (m *RestoreBackupResponse) SetVersion(v int16)       { m.Version = v }
func (m *RestoreBackupResponse) GetVersion() int16        { return m.Version }
func (m *RestoreBackupResponse) AppendTo(b []byte) []byte { return write(b, m) }
func (m *RestoreBackupResponse) ReadFrom(b []byte) error  { return read(b, m) }
func (m *RestoreBackupResponse) RequestKind() kmsg.Request {
	return &RestoreBackupRequest{Version: m.Version}
}
