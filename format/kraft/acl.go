package kraft

import (
	"kafsck/format/schema"
	"kafsck/internal/wire"
)

// ACL is an access control entry. The numbers are the codes of Kafka's ResourceType, PatternType, AclOperation and
// AclPermissionType.
type ACL struct {
	ID             wire.UUID
	ResourceType   int8
	ResourceName   string
	PatternType    int8
	Principal      string
	Host           string
	Operation      int8
	PermissionType int8
}

// acl replays an AccessControlEntryRecord or a RemoveAccessControlEntryRecord (AclsDelta.replay).
func (p *replayer) acl(apiKey uint32, b *schema.Struct) {
	id := b.UUID("id")
	if apiKey == keyRemoveAccessControlEntry {
		delete(p.ACLs, id)
		return
	}
	if p.ACLs == nil {
		p.ACLs = map[wire.UUID]ACL{}
	}
	p.ACLs[id] = ACL{id, int8(b.Int("resourceType")), b.Text("resourceName"), int8(b.Int("patternType")),
		b.Text("principal"), b.Text("host"), int8(b.Int("operation")), int8(b.Int("permissionType"))}
}
