package cli

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"odradek/clientlib"
	"odradek/disk/archive"
	"odradek/internal/base/input/cmdclass"
	"odradek/internal/base/input/quantity"
	"odradek/internal/base/input/textfile"
	"odradek/internal/base/weborigin"
)

type saveFlags struct {
	last          time.Duration
	out           string
	admins, rings []string
	token, ca     string
	tls           bool
}

func recordingCommand() *cobra.Command {
	var f saveFlags
	save := onCluster(&cobra.Command{
		Use: "save", Short: "Save each node's flight recording for odradek replay",
		Long: "Save the flight recording of each node to a file named node-ID.odr. The command looks up each " +
			"broker's admin.listener and downloads the recording from there. For a node that is down or is only a " +
			"controller, use --ring or --admin.\n\n" +
			"Recordings contain no record contents and no passwords.",
		Example: `  odradek recording save --last 15m
  odradek recording save --admin 10.0.0.7:9644 --token-file token --out incident
  odradek recording save --ring /var/lib/odradek/data.recording`,
		Args: args(cobra.NoArgs, "no arguments"),

		Annotations: cmdclass.Routine.Annotations(),
	}, f.run)
	flags := save.Flags()
	flags.Var(quantity.DurationFlag(&f.last, 0), "last",
		"save only the most recent events, covering this duration, such as 15m (default: everything)")
	flags.StringVar(&f.out, "out", ".", "output directory")
	flags.StringSliceVar(&f.admins, "admin", nil,
		"comma-separated admin.listener addresses to download from, instead of discovering the brokers")
	flags.StringArrayVar(&f.rings, "ring", nil,
		"recording directory of a local node, which may be running or stopped (repeatable)")
	flags.StringVar(&f.token, "token-file", "", "file that contains the admin token (see admin.token.file)")
	flags.BoolVar(&f.tls, "admin-ssl", false, "connect with TLS, which nodes with TLS require for the token")
	flags.StringVar(&f.ca, "admin-ca", "",
		"PEM file with the CA certificate of the admin listeners; implies --admin-ssl")
	return group("recording", "Save flight recordings of nodes", save)
}

// source is a place from which to read a node's recording.
type source struct {
	name string
	read func(ctx context.Context, to io.Writer) error
}

type savedJSON struct {
	Node  int32     `json:"node"`
	File  string    `json:"file"`
	Bytes int64     `json:"bytes"`
	From  time.Time `json:"from"`
}

func (f *saveFlags) run(ctx context.Context, s *session, _ []string) error {
	if f.last < 0 {
		return usagef("invalid --last %s: expected a positive duration, such as 15m", f.last)
	}
	sources, err := f.sources(ctx, s)
	if err == nil {
		err = os.MkdirAll(f.out, 0o700)
	}
	if err != nil {
		return err
	}
	saved, lines := []savedJSON{}, [][]string(nil)
	var denial error
	for _, from := range sources {
		entry, err := f.save(ctx, from)
		if err != nil {
			if s.say("%s: %v", from.name, err); codeOf(err) == exitAuth {
				denial = err
			}
			continue
		}
		saved = append(saved, entry)
		lines = append(lines,
			[]string{fmt.Sprint(entry.Node), entry.File, s.bytes(entry.Bytes), entry.From.Format(time.RFC3339)})
	}
	if s.json() {
		err = writeJSON(s.cmd.OutOrStdout(), saved)
	} else if len(lines) > 0 {
		err = s.table([]string{"NODE", "FILE", "SIZE", "FROM"}, lines)
	}
	if err == nil && len(saved) < len(sources) {
		err = fmt.Errorf("could not save %d of %d recordings", len(sources)-len(saved), len(sources))
		if denial != nil {
			return rewordedError{denial, err.Error()}
		}
	}
	return err
}

func (f *saveFlags) sources(ctx context.Context, s *session) (sources []source, err error) {
	for _, dir := range f.rings {
		sources = append(sources, source{dir, func(_ context.Context, to io.Writer) error {
			return archive.Save(to, dir, f.last)
		}})
	}
	get, err := f.downloader()
	if err != nil {
		return nil, err
	}
	for _, address := range f.admins {
		if _, _, err := net.SplitHostPort(address); err != nil {
			return nil, usagef("invalid --admin %s: expected HOST:PORT, such as 10.0.0.7:9644", address)
		}
		sources = append(sources, source{address, func(ctx context.Context, to io.Writer) error {
			return get(ctx, address, to)
		}})
	}
	if len(sources) > 0 {
		return sources, nil
	}
	brokers, err := s.admin().Registered(ctx)
	for _, b := range brokers {
		sources = append(sources, source{fmt.Sprint("node ", b.ID), func(ctx context.Context, to io.Writer) error {
			if b.Fenced {
				return errors.New("the node is down: on its host, run odradek recording save --ring " +
					"DIRECTORY.recording, where DIRECTORY is the node's metadata directory, to save the flight " +
					"recording from disk")
			}
			address, err := adminAddress(ctx, s, b.ID, b.Address)
			if err != nil {
				return err
			}
			return get(ctx, address, to)
		}})
	}
	return sources, err
}

// adminAddress reads the address of a broker's admin listener from its configuration.
func adminAddress(ctx context.Context, s *session, id int32, address string) (string, error) {
	configs, err := s.admin().Configs(ctx, clientlib.BrokerResource(id), "admin.listener")
	if err != nil {
		return "", err
	}
	if len(configs) == 0 || configs[0].Value == nil || *configs[0].Value == "" {
		return "", errors.New("cannot download the flight recording because the node has no admin.listener: " +
			"on the node's host, run odradek recording save --ring DIR, where DIR is the recording directory " +
			"(recorder.path; by default, the metadata directory's path plus .recording)")
	}
	reached, _, _ := net.SplitHostPort(address)
	host, port, err := net.SplitHostPort(*configs[0].Value)
	switch {
	case err != nil:
		return "", fmt.Errorf("cannot parse the node's admin.listener: %w", err)
	case host == "" || net.ParseIP(host).IsUnspecified():
		host = reached
	case weborigin.Loopback(host) && !weborigin.Loopback(reached):
		return "", fmt.Errorf("the node's admin.listener is the loopback address %s: on its host, run odradek "+
			"recording save --admin %[1]s", *configs[0].Value)
	}
	return net.JoinHostPort(host, port), nil
}

// saveTimeout limits the download from one node.
const saveTimeout = 15 * time.Minute

// downloader returns a function that downloads a recording from an admin listener.
func (f *saveFlags) downloader() (func(ctx context.Context, address string, to io.Writer) error, error) {
	transport := &http.Transport{DialContext: (&net.Dialer{Timeout: defaultTimeout}).DialContext,
		TLSHandshakeTimeout: defaultTimeout, ResponseHeaderTimeout: time.Minute, DisableKeepAlives: true}
	scheme, token := "http://", ""
	if f.tls || f.ca != "" {
		scheme = "https://"
	}
	if f.ca != "" {
		pem, err := textfile.ReadUnchecked(f.ca, settingsMax)
		transport.TLSClientConfig = &tls.Config{RootCAs: x509.NewCertPool()}
		if err != nil || !transport.TLSClientConfig.RootCAs.AppendCertsFromPEM([]byte(pem)) {
			return nil, usagef("invalid --admin-ca %s: expected a readable file with a PEM certificate", f.ca)
		}
	}
	if f.token != "" {
		text, err := textfile.Read(f.token, passwordMax)
		if err != nil {
			return nil, usagef("--token-file: %v", err)
		}
		if token = strings.TrimSpace(text); token == "" {
			return nil, usagef("--token-file %s is empty", f.token)
		}
	}
	client := &http.Client{Transport: transport, Timeout: saveTimeout,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	return func(ctx context.Context, address string, to io.Writer) error {
		url := scheme + address + "/debug/recording?last=" + f.last.String()
		req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
		if err != nil {
			return err
		}
		if token != "" {
			req.Header.Set("Authorization", "Bearer "+token)
		}
		resp, err := client.Do(req)
		if err != nil {
			return err
		}
		defer resp.Body.Close()
		if resp.StatusCode != http.StatusOK {
			body, _ := io.ReadAll(io.LimitReader(resp.Body, 200))
			err := fmt.Errorf("%s returned %s: %q", address, resp.Status, strings.TrimSpace(string(body)))
			if resp.StatusCode == http.StatusForbidden && resp.TLS == nil && bytes.Contains(body, []byte("https://")) {
				return coded{fmt.Errorf("%w; connect with --admin-ssl or --admin-ca, and pass the node's admin token "+
					"with --token-file", err), exitAuth}
			}
			if resp.StatusCode == http.StatusUnauthorized || resp.StatusCode == http.StatusForbidden {
				return coded{fmt.Errorf("%w; pass the node's admin token with --token-file", err), exitAuth}
			}
			return err
		}
		_, err = io.Copy(to, io.LimitReader(resp.Body, archive.FileMost))
		return err
	}, nil
}

// save writes one recording. It never overwrites a file, which may be the only record of an earlier incident.
func (f *saveFlags) save(ctx context.Context, from source) (saved savedJSON, err error) {
	temp, err := os.CreateTemp(f.out, ".saving-")
	if err != nil {
		return saved, err
	}
	defer os.Remove(temp.Name())
	err = from.read(ctx, temp)
	saved.Bytes, _ = temp.Seek(0, io.SeekCurrent)
	if err = errors.Join(err, temp.Close()); err != nil {
		return saved, err
	}
	pieces, err := archive.Open(temp.Name())
	if err != nil {
		return saved, err
	}
	saved.Node, saved.From = int32(pieces[len(pieces)-1].Head.Node), time.UnixMilli(int64(pieces[0].Head.Began.Wall))
	saved.File = filepath.Join(f.out, fmt.Sprintf("node-%d.odr", saved.Node))
	if _, err := os.Lstat(saved.File); err == nil {
		return saved, fmt.Errorf("%s already exists: choose another directory with --out", saved.File)
	}
	return saved, os.Rename(temp.Name(), saved.File)
}
