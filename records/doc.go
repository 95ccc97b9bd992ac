// Package records is the folder for the contents of records: decoding, selecting and exporting them.
//
// The folder has these packages:
//
//	registry    decodes values with the schemas of a Schema Registry
//	readable    finds the text in binary keys and values that need no schema
//	dumprecord  decodes a record for dump and the browser
//	recordjson  the JSON fields of a record
//	query       the language of --where
//	search      the one search behind grep, --where and the browser
//	stats       sums up the records of a search
//	pattern     what a text or a regular expression matches
//	dfa         matches regular expressions with a table
//	literal     finds the texts that every match must contain
//	jsonescape  resolves the escapes of JSON strings
//	jsonpath    finds fields in a JSON document
//	export      writes and reads records as JSON Lines, Parquet and CSV
//	receipt     the file in which kafsck-restore records what it has sent
package records
