// Package actions turns the findings of an incident into a repair plan. [Build] plans each partition
// directory, then the files of the log directories, and lists the findings that it cannot repair.
package actions
