// Package registry decodes keys and values in Confluent Schema Registry framing to JSON. It takes
// Avro, Protobuf and JSON schemas from the registry's topic or from files, never from a network.
package registry
