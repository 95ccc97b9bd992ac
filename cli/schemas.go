package cli

import (
	"github.com/spf13/pflag"

	"kafsck/internal/input"
)

const schemaHelp = `--value-format schema decodes Avro, Protobuf and JSON in Schema Registry framing,
with the schemas in the _schemas topic among the inputs, or those in --schemas.

`

func addSchemasFlag(flags *pflag.FlagSet, list *input.FileList) {
	flags.Var(list, "schemas", "take schemas from `DIR`: a copy of _schemas-0, files named ID.avsc, ID.proto or ID.json, or the registry's answer to GET /schemas; repeatable")
}
