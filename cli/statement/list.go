package statement

import (
	"slices"
	"strconv"
	"strings"

	"kafsck/incident"
)

// Statement is one value of a flag.
type Statement struct {
	Flag  Flag   `json:"flag"`
	Value string `json:"value"`
}

// BrokerID returns the broker that a statement is about, or -1.
func (s Statement) BrokerID() int32 {
	id, err := strconv.ParseInt(s.Value, 10, 32)
	if err != nil || s.Flag.Row().Form != BrokerIDs {
		return -1
	}
	return int32(id)
}

func (s Statement) addBrokerTo(ids *[]int32) {
	id, err := strconv.ParseInt(s.Value, 10, 32)
	if err == nil && !slices.Contains(*ids, int32(id)) {
		*ids = append(*ids, int32(id))
	}
}

// File splits the value of a flag that names a file, such as 2=server.log. path is empty for any other flag.
func (s Statement) File() (prefix, path string) {
	if s.Flag.Row().Form != Files {
		return "", ""
	}
	id, path, found := strings.Cut(s.Value, "=")
	if found && s.Flag == ServerLog && strings.Trim(id, "0123456789") == "" {
		return id + "=", path
	}
	return "", s.Value
}

// Replaces reports whether a statement takes back an earlier one, because both answer the same question.
func (s Statement) Replaces(old Statement) bool {
	switch {
	case s.Flag == Stopped && old.Flag == Running:
		return s.Value == On
	case s.Flag == Running && old.Flag == Stopped:
		return true
	case s.Flag == MinISR && old.Flag == ServerProperties, s.Flag == ServerProperties && old.Flag == MinISR:
		return true
	}
	return s.question() == old.question()
}

// question returns a key that is the same for the statements that exclude each other.
func (s Statement) question() Statement {
	switch form := s.Flag.Row().Form; {
	case s.Flag == Running, s.Flag == Dead:
		s.Flag = Down
	case s.Flag == Leader:
		s.Value = s.Value[:strings.LastIndexByte(s.Value, '=')+1]
	case form == One, form == Switch:
		s.Value = ""
	}
	return s
}

// List is statements in the order in which they were made.
type List []Statement

// Values returns the different values of a flag.
func (l List) Values(flag Flag) (values []string) {
	for _, s := range l {
		if s.Flag == flag && !slices.Contains(values, s.Value) {
			values = append(values, s.Value)
		}
	}
	return values
}

// Last returns the newest value of a flag, or "".
func (l List) Last(flag Flag) string {
	for _, s := range slices.Backward(l) {
		if s.Flag == flag {
			return s.Value
		}
	}
	return ""
}

// Where returns the statements for which is returns true.
func (l List) Where(is func(Statement) bool) List {
	return slices.DeleteFunc(slices.Clone(l), func(s Statement) bool { return !is(s) })
}

// Apply puts the statements that have an option into the options of an analysis.
func (l List) Apply(opt *incident.Options) {
	for _, s := range l {
		if option := s.Flag.Row().Option; option != nil {
			option(opt, s)
		}
	}
}

// Words returns the statements as the words of a command line.
func (l List) Words() (words []string) {
	for _, row := range Table {
		name := "--" + string(row.Flag)
		values := l.Values(row.Flag)
		switch {
		case len(values) == 0:
		case row.Form == One:
			words = append(words, name, l.Last(row.Flag))
		case row.Form == BrokerIDs:
			words = append(words, name, strings.Join(values, ","))
		case row.Form == Switch:
			if l.Last(row.Flag) == On {
				words = append(words, name)
			}
		default:
			for _, value := range values {
				words = append(words, name, value)
			}
		}
	}
	return words
}
