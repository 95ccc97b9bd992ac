package runbook

import (
	"kafsck/internal/admin/kafkacmd"
	"kafsck/internal/base/steps"
)

// Secured adds the file of --command-config to the commands that connect to the cluster. Without that flag, the first
// such step names it.
func Secured(list steps.List, file string) steps.List {
	for i := range list {
		s := &list[i]
		secured := kafkacmd.Secured(s.Command, file)
		if file != "" {
			s.Command = secured
			for k, a := range s.Instead {
				s.Instead[k].Command = kafkacmd.Secured(a.Command, file)
			}
		} else if secured != s.Command {
			s.Text += " For TLS or SASL, give kafsck --command-config FILE."
			break
		}
	}
	return list
}
