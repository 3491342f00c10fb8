package runtime

import (
	"context"
	"log/slog"
	"testing"

	"odradek/core/contract"
	"odradek/disk/segment"
	"odradek/disk/vfs"
	"odradek/internal/base/freeport"
	"odradek/internal/testkit/testcerts"
)

func TestCertificateReloadsBeforeTheNodeJoins(t *testing.T) {
	free, err := freeport.Addresses(2)
	if err != nil {
		t.Fatal(err)
	}
	ca, log, reloadable := testcerts.New(t), new(logLines), make(chan func(), 1)
	o := Options{ClusterID: "4L6g3nShT-eMCtK--X86sw", FS: []vfs.FS{newPowerDisk().mount()}, Paths: []string{"/data"},
		Log: slog.New(slog.NewTextHandler(log, nil)), Index: segment.Options{IndexBytes: 1 << 16},
		Reloadable: func(renew func()) { reloadable <- renew }}
	for key, value := range map[string]string{"process.roles": "broker", "node.id": "1",
		"listeners": "PLAINTEXT://" + free[0], "controller.quorum.voters": "9@" + free[1],
		"controller.listener.names": "CONTROLLER", "ssl.keystore.type": "PEM",
		"ssl.keystore.location":          ca.Identity("node"),
		"listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:SSL"} { // any order
		o.Config = append(o.Config, contract.KeyValue{Key: key, Value: value})
	}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	ended := make(chan error, 1)
	go func() {
		_, err := Start(ctx, o) // the controller does not exist
		ended <- err
	}()
	select {
	case err := <-ended:
		t.Fatal(err)
	case renew := <-reloadable:
		ca.Identity("node")
		renew()
	}
	if len(log.with("new certificates are in use")) != 1 {
		t.Error(log.with(""))
	}
	cancel()
	<-ended
}
