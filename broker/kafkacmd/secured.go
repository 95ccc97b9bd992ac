package kafkacmd

import (
	"slices"
	"strings"

	"kafsck/internal/visible"
)

// Connection is the part of a command line that names the placeholder Broker.
const Connection = " --bootstrap-server " + Broker

// HostHint is for the first command that connects to the cluster.
const HostHint = "HOST is a running broker."

// Hint takes its place if there is no file with client properties.
const Hint = HostHint + " For TLS or SASL, give kafsck --command-config FILE."

// Secured gives a file with client properties to every tool in a shell line that connects to the placeholder Broker,
// unless the file is "" or the line has one. The flag follows the address, because some tools refuse it after their
// subcommand. kafka-leader-election.sh has --command-config only from Kafka 4.2, but still takes --admin.config in 4.4.
// The same goes for --config of kafka-cluster.sh.
func Secured(line, file string) string {
	const election = "kafka-leader-election.sh" + Connection
	const admin = election + " --admin.config "
	const command = Connection + " --command-config "
	cluster := ClusterID()
	config := cluster + " --config "
	if file == "" {
		return line
	}
	file = visible.Word(file)
	return strings.NewReplacer(config, config, cluster, config+file, admin, admin, command, command, election, admin+file, Connection, command+file).Replace(line)
}

// SecuredWords is Secured for the words of one command other than an election.
func SecuredWords(words []string, file string) []string {
	if at := slices.Index(words, Broker); at >= 0 && file != "" {
		return slices.Concat(words[:at+1], []string{"--command-config", file}, words[at+1:])
	}
	return words
}
