package cli

import (
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"odradek/core/config"
	"odradek/core/record"
	"odradek/internal/base/freeport"
	"odradek/internal/base/input/jsonfile"
	"odradek/internal/base/input/textfile"
	"odradek/internal/base/system"
	"odradek/node/settings"
)

// votersMax is how many nodes of a local cluster are voters: three outlive one's failure, and more make every change of metadata wait for more.
const votersMax = 3

// nodesMax bounds a local cluster.
const nodesMax = 32

// firstBroker is the port of the first broker, where those ports are free: what the manual says can
// be typed as it stands there.
const firstBroker = 19092

// firstConsole is the port of the first node's admin listener and console, if that range of ports is free.
const firstConsole = 19644

// firstRegistry is the port of the first node's schema registry, if that range of ports is free.
const firstRegistry = 18081

// clusterFile keeps what a local cluster was started with, in its directory: the same again on the same data.
const clusterFile = "cluster.json"

// plan is a local cluster: clusterFile's contents.
type plan struct {
	ClusterID string     `json:"clusterId"`
	Nodes     []planNode `json:"nodes"`
}

// planNode is one node and its ports on 127.0.0.1.
type planNode struct {
	ID         int `json:"id"`
	Broker     int `json:"broker"`
	Controller int `json:"controller,omitempty"` // 0: it is no controller
	Admin      int `json:"admin"`
	Registry   int `json:"registry,omitempty"` // 0 in the file of an earlier release, whose nodes serve none
}

// RunCluster makes `odradek cluster --nodes N` of the command that looks at clusters.
func RunCluster(cmd *cobra.Command) *cobra.Command {
	var nodes int
	var data string
	var set []string
	help := cmd.RunE
	cmd.Long = `Manages a cluster with the subcommands below, or runs a local cluster with --nodes.

A local cluster runs each node as a process on this machine, on free ports of 127.0.0.1, with the
data in DIR/n1, DIR/n2 and so on. The first three nodes are brokers and controllers. The others are
only brokers. When all nodes are ready, the command prints their addresses:

  bootstrap 127.0.0.1:19092,127.0.0.1:19093,127.0.0.1:19094

Each node also serves the web console on port 19644 and up, and the schema registry on port 18081
and up, if those ports are free.

If you run the command again with the same --data, the cluster keeps its ports and data. If a node
exits, the command reports it, and you can restart the node with "odradek cluster start". Ctrl-C
shuts down all nodes gracefully.`
	cmd.Example = `  odradek cluster --nodes 3
  odradek cluster --nodes 5 --data /tmp/five --set num.partitions=6
  odradek cluster status --bootstrap 127.0.0.1:19092`
	cmd.AddCommand(clusterStart(), clusterStop())
	cmd.Flags().IntVar(&nodes, "nodes", 0, "run a local cluster with this number of nodes")
	cmd.Flags().StringVar(&data, "data", clusterData, "data directory of the local cluster")
	cmd.Flags().StringArrayVar(&set, "set", nil, "set a broker property on every node, as key=value (repeatable)")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if !cmd.Flags().Changed("nodes") {
			if cmd.Flags().Changed("data") || cmd.Flags().Changed("set") {
				return UsageError{errors.New("cluster: --data and --set apply only to a local cluster; add --nodes N " +
					"to run one")}
			}
			return help(cmd, args)
		}
		if nodes < 1 || nodes > nodesMax {
			return UsageError{fmt.Errorf("invalid --nodes %d; expected a number from 1 to %d", nodes, nodesMax)}
		}
		if err := checkSet(set); err != nil {
			return UsageError{err}
		}
		if err := system.KeepsLogs(); err != nil {
			return err
		}
		p, err := planFor(data, nodes)
		if err != nil {
			return err
		}
		exe, err := os.Executable()
		if err != nil {
			return err
		}
		return runCluster(cmd.Context(), &clusterRun{plan: p, data: data, set: set, command: []string{exe, "serve"}, out: cmd.OutOrStdout(), log: cmd.ErrOrStderr()})
	}
	return cmd
}

// checkSet refuses what each node must have for itself.
func checkSet(set []string) error {
	for _, text := range set {
		key, value, err := settings.Split(text)
		if err != nil {
			return err
		}
		if key == config.RegistryListenerKey && value != "" {
			return fmt.Errorf("--set %s can only be empty, which disables the registry; a local cluster chooses a "+
				"port for each node", key)
		}
		switch key {
		case "node.id", "broker.id", "process.roles", "listeners", "advertised.listeners", "controller.listener.names", "controller.quorum.voters", "log.dir", "log.dirs",
			"metadata.log.dir", "admin.listener", "inter.broker.listener.name":
			return fmt.Errorf("--set %s is not allowed, because a local cluster sets this property for each node; to "+
				"choose it yourself, run the nodes with odradek serve", key)
		}
	}
	return nil
}

// planFor reads the plan of a directory, or makes one for so many nodes.
func planFor(data string, nodes int) (*plan, error) {
	path := filepath.Join(data, clusterFile)
	p, err := readPlan(path)
	if err == nil {
		if len(p.Nodes) != nodes {
			return nil, UsageError{fmt.Errorf("--nodes %d does not match the cluster in %s, which has %d nodes; use "+
				"--nodes %d, or choose another --data", nodes, data, len(p.Nodes), len(p.Nodes))}
		}
		return p, nil
	}
	if !errors.Is(err, os.ErrNotExist) {
		return nil, err
	}
	if p, err = newPlan(nodes); err != nil {
		return nil, err
	}
	text, err := json.MarshalIndent(p, "", "  ")
	if err != nil {
		return nil, err
	}
	if err := os.MkdirAll(data, 0o755); err != nil {
		return nil, err
	}
	aside := path + ".tmp"
	if err := os.WriteFile(aside, append(text, '\n'), 0o640); err != nil {
		return nil, err
	}
	return p, os.Rename(aside, path)
}

// clusterFileLimit is the maximum size of a local cluster's file, in bytes.
const clusterFileLimit = 1 << 20

func readPlan(path string) (*plan, error) {
	text, err := textfile.Read(path, clusterFileLimit)
	if err != nil {
		return nil, err
	}
	p := new(plan)
	if _, err := jsonfile.Decode(text, p, jsonfile.IgnoreUnknown); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return p, nil
}

func newPlan(nodes int) (*plan, error) {
	var id record.UUID
	for id[0] == 0 || id.String()[0] == '-' { // Kafka reserves some IDs, and its tools take a hyphen for a flag.
		if _, err := rand.Read(id[:]); err != nil {
			return nil, err
		}
	}
	p := &plan{ClusterID: id.String()}
	ports, err := freeport.Ports(4 * nodes)
	if err != nil {
		return nil, err
	}
	registries := freeport.Run(firstRegistry, nodes)
	taken := func(port int) bool { return slices.Contains(ports, port) }
	if registries == nil || slices.ContainsFunc(registries, taken) {
		registries = ports[3*nodes:]
	}
	preferPorts(ports, 0, freeport.Run(firstBroker, nodes))
	preferPorts(ports, 1, freeport.Run(firstConsole, nodes))
	for i := range nodes {
		n := planNode{ID: i + 1, Broker: ports[3*i], Admin: ports[3*i+1], Registry: registries[i]}
		if i < votersMax {
			n.Controller = ports[3*i+2]
		}
		p.Nodes = append(p.Nodes, n)
	}
	return p, nil
}

// preferPorts gives one of each node's three listeners a port from row, unless ports already has one of those.
func preferPorts(ports []int, listener int, row []int) {
	if slices.ContainsFunc(row, func(port int) bool { return slices.Contains(ports, port) }) {
		return
	}
	for i, port := range row {
		ports[3*i+listener] = port
	}
}

// arguments are what a node is started with, behind `serve`. What the user set comes first: it cannot unsay what makes the nodes a cluster.
func (p *plan) arguments(n planNode, data string, set []string) []string {
	args := []string{"--data", filepath.Join(data, fmt.Sprintf("n%d", n.ID)), "--cluster-id", p.ClusterID}
	for _, text := range set {
		args = append(args, "--set", text)
	}
	var voters []string
	for _, v := range p.Nodes {
		if v.Controller != 0 {
			voters = append(voters, fmt.Sprintf("%d@127.0.0.1:%d", v.ID, v.Controller))
		}
	}
	client := fmt.Sprintf("PLAINTEXT://127.0.0.1:%d", n.Broker)
	roles, listeners := "broker", client
	if n.Controller != 0 {
		roles, listeners = "broker,controller", fmt.Sprintf("%s,CONTROLLER://127.0.0.1:%d", client, n.Controller)
	}
	for _, entry := range [][2]string{{"node.id", fmt.Sprint(n.ID)}, {"process.roles", roles}, {"listeners", listeners}, {"advertised.listeners", client},
		{"controller.listener.names", "CONTROLLER"}, {"controller.quorum.voters", strings.Join(voters, ",")}, {"inter.broker.listener.name", "PLAINTEXT"},
		{"log.dirs", ""}, {"log.dir", ""}, {"admin.listener", fmt.Sprintf("127.0.0.1:%d", n.Admin)}} {
		args = append(args, "--set", entry[0]+"="+entry[1])
	}
	if n.servesRegistry(set) {
		args = append(args, "--set", fmt.Sprintf("%s=127.0.0.1:%d", config.RegistryListenerKey, n.Registry))
	}
	return args
}

// servesRegistry reports whether a node gets a registry listener. With TLS or SASL, the registry can need more settings
// to start, so it stays off unless the user sets schema.registry.ssl.
func (n planNode) servesRegistry(set []string) bool {
	given := map[string]bool{}
	for _, text := range set {
		key, _, _ := settings.Split(text)
		given[key] = true
	}
	return n.Registry != 0 && !given[config.RegistryListenerKey] &&
		(!given["listener.security.protocol.map"] || given["schema.registry.ssl"])
}

// bootstrap is where clients begin.
func (p *plan) bootstrap() string {
	var out []string
	for _, n := range p.Nodes {
		out = append(out, fmt.Sprintf("127.0.0.1:%d", n.Broker))
	}
	return strings.Join(out, ",")
}
