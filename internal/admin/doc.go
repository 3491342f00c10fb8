// Package admin groups the tools that operate a cluster. It has no code of its own.
//
//   - commands assembles the command tree of the binary, and connects a node to its embedded services.
//   - cli implements the client commands. A larger family of commands has its own package, such as tiercmd, and
//     subcommand is the interface between the two.
//   - console is the web console.
//   - apply, diagnosis and retention plan declarative changes, diagnose a damaged cluster, and detect config changes
//     that can delete records.
//   - kubernetes implements the commands that the Helm chart runs, and operator the decisions of the Kubernetes
//     operator.
//   - The other packages hold the validation, queries and formatting that these tools share.
//
// These packages may import internal/services and internal/base. Add a command or a page of the console here.
package admin
