package tiermsg

import "github.com/twmb/franz-go/pkg/kmsg"

func (*AlterTierRequest) Key() int16                 { return 10000 }
func (*AlterTierRequest) MaxVersion() int16          { return 0 }
func (m *AlterTierRequest) SetVersion(v int16)       { m.Version = v }
func (m *AlterTierRequest) GetVersion() int16        { return m.Version }
func (*AlterTierRequest) IsFlexible() bool           { return true }
func (m *AlterTierRequest) AppendTo(b []byte) []byte { panic("not implemented") }
func (m *AlterTierRequest) ReadFrom(b []byte) error  { panic("not implemented") }
func (m *AlterTierRequest) ResponseKind() kmsg.Response {
	return &AlterTierResponse{Version: m.Version}
}

func (*AlterTierResponse) Key() int16                  { return 10000 }
func (*AlterTierResponse) MaxVersion() int16           { return 0 }
func (m *AlterTierResponse) SetVersion(v int16)        { m.Version = v }
func (m *AlterTierResponse) GetVersion() int16         { return m.Version }
func (*AlterTierResponse) IsFlexible() bool            { return true }
func (m *AlterTierResponse) AppendTo(b []byte) []byte  { panic("not implemented") }
func (m *AlterTierResponse) ReadFrom(b []byte) error   { panic("not implemented") }
func (m *AlterTierResponse) RequestKind() kmsg.Request { return &AlterTierRequest{Version: m.Version} }

func (*ManageTierRequest) Key() int16                 { return 10001 }
func (*ManageTierRequest) MaxVersion() int16          { return 0 }
func (m *ManageTierRequest) SetVersion(v int16)       { m.Version = v }
func (m *ManageTierRequest) GetVersion() int16        { return m.Version }
func (*ManageTierRequest) IsFlexible() bool           { return true }
func (m *ManageTierRequest) AppendTo(b []byte) []byte { panic("not implemented") }
func (m *ManageTierRequest) ReadFrom(b []byte) error  { panic("not implemented") }
func (m *ManageTierRequest) ResponseKind() kmsg.Response {
	return &ManageTierResponse{Version: m.Version}
}

func (*ManageTierResponse) Key() int16                 { return 10001 }
func (*ManageTierResponse) MaxVersion() int16          { return 0 }
func (m *ManageTierResponse) SetVersion(v int16)       { m.Version = v }
func (m *ManageTierResponse) GetVersion() int16        { return m.Version }
func (*ManageTierResponse) IsFlexible() bool           { return true }
func (m *ManageTierResponse) AppendTo(b []byte) []byte { panic("not implemented") }
func (m *ManageTierResponse) ReadFrom(b []byte) error  { panic("not implemented") }
func (m *ManageTierResponse) RequestKind() kmsg.Request {
	return &ManageTierRequest{Version: m.Version}
}
