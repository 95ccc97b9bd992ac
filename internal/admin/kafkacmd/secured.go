package kafkacmd

import (
	"strings"

	"kafsck/internal/base/visible"
)

// Secured gives a file with client properties to every tool in a shell line that connects to the placeholder Broker.
// The flag follows the address, because some tools refuse it after their subcommand. kafka-leader-election.sh has
// --command-config only from Kafka 4.2, but still takes --admin.config in 4.4.
func Secured(line, file string) string {
	const address = " --bootstrap-server " + Broker
	const election = "kafka-leader-election.sh" + address
	file = visible.Word(file)
	return strings.NewReplacer(election, election+" --admin.config "+file, address, address+" --command-config "+file).Replace(line)
}
