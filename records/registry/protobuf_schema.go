package registry

import (
	"fmt"
	"strings"

	"github.com/bufbuild/protocompile/parser"
	"github.com/bufbuild/protocompile/reporter"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/dynamicpb"
)

// protoLinker links a schema with its imports. It is more lenient than a compiler, because the
// registry stores text that protoc rejects, such as map entries spelled out as messages.
type protoLinker struct {
	refs    []reference
	files   []*schema
	linked  protoregistry.Files
	started map[string]bool
}

func compileProtobuf(s *schema, refs []reference, files []*schema) (decoder, error) {
	l := &protoLinker{refs: refs, files: files, started: map[string]bool{}}
	file, err := l.compile("schema", s.Text)
	if err != nil {
		return nil, err
	}
	file = fileOfMessages(file)
	types := dynamicpb.NewTypes(&l.linked)
	return func(out *output, payload []byte) (string, error) { return decodeProtobuf(out, payload, file, types) }, nil
}

// fileOfMessages returns the file that the message indexes in a payload refer to. A schema that
// only re-exports another file with "import public" stands for that file
// (ProtobufSchema.effectiveFile).
func fileOfMessages(file protoreflect.FileDescriptor) protoreflect.FileDescriptor {
	for file.Messages().Len() == 0 && file.Imports().Len() == 1 && file.Imports().Get(0).IsPublic {
		file = file.Imports().Get(0).FileDescriptor
	}
	return file
}

func (l *protoLinker) compile(path, text string) (protoreflect.FileDescriptor, error) {
	handler := reporter.NewHandler(nil)
	tree, err := parser.Parse(path, strings.NewReader(text), handler)
	if err != nil {
		return nil, err
	}
	parsed, err := parser.ResultFromAST(tree, false, handler)
	if err != nil {
		return nil, err
	}
	file := parsed.FileDescriptorProto()
	applyOptions(file.MessageType, file.EnumType)
	for _, name := range file.Dependency {
		if err := l.load(name); err != nil {
			return nil, err
		}
	}
	linked, err := protodesc.NewFile(file, &l.linked)
	if err != nil {
		return nil, err
	}
	return linked, l.linked.RegisterFile(linked)
}

// load links an imported file, once.
func (l *protoLinker) load(path string) error {
	if l.started[path] {
		return nil
	}
	l.started[path] = true
	if builtin, err := protoregistry.GlobalFiles.FindFileByPath(path); err == nil {
		return l.linked.RegisterFile(builtin)
	}
	text, ok := l.source(path)
	if !ok {
		return fmt.Errorf("it imports %s, which was not found", path)
	}
	_, err := l.compile(path, text)
	return err
}

func (l *protoLinker) source(path string) (text string, ok bool) {
	for _, ref := range l.refs {
		if ref.Name == path {
			return ref.target.Text, true
		}
	}
	var nearest *schema
	for _, f := range l.files {
		if strings.HasSuffix("/"+f.path, "/"+path) && (nearest == nil || len(f.path) < len(nearest.path)) {
			nearest = f
		}
	}
	if nearest != nil {
		return nearest.Text, true
	}
	text, ok = confluentImports[path]
	return text, ok
}

// applyOptions interprets the two options that decoding depends on. It also moves the entry types
// of map<> fields to the end, because message indexes count only the messages in the text.
func applyOptions(messages []*descriptorpb.DescriptorProto, enums []*descriptorpb.EnumDescriptorProto) {
	var declared, implied []*descriptorpb.DescriptorProto
	for _, m := range messages {
		if m.Options.GetMapEntry() {
			implied = append(implied, m)
			continue
		}
		declared = append(declared, m)
		if isSet(m.Options.GetUninterpretedOption(), "map_entry") {
			m.Options.MapEntry = new(true)
		}
		applyOptions(m.NestedType, m.EnumType)
	}
	copy(messages, append(declared, implied...))
	for _, e := range enums {
		if isSet(e.Options.GetUninterpretedOption(), "allow_alias") {
			e.Options.AllowAlias = new(true)
		}
	}
}

func isSet(options []*descriptorpb.UninterpretedOption, name string) bool {
	for _, o := range options {
		if len(o.Name) == 1 && o.Name[0].GetNamePart() == name {
			return o.GetIdentifierValue() == "true"
		}
	}
	return false
}
