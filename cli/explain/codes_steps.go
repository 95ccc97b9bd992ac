package explain

// stepGroups are the kinds of the steps that a report ends with.
var stepGroups = []group{
	{"what a step does", "steps.Kind", []entry{
		{"keep-stopped", "The brokers must not start before a later step names them."},
		{"keep-running", "The brokers must not stop before a later step names them, because only their processes may have some segments."},
		{"keep", "Copy the evidence, and the records that some replica lacks, into the incident's folder."},
		{"add-input", "Give kafsck more evidence, and run it again."},
		{"setting", "Change the configuration of the cluster or of a node."},
		{"save", "Export records that a later step deletes."},
		{"create-topic", "Create a deleted topic again."},
		{"stop", "Stop the brokers, or all of them if none is named."},
		{"copy", "Take new copies or bundles of the log directories."},
		{"plan", "Plan a repair. This changes nothing."},
		{"repair", "Apply a plan, or put its result in place."},
		{"manual", "Make a correction that kafsck cannot make."},
		{"format", "Give a broker empty log directories in place of its dead disks."},
		{"start-controller", "Start nodes that are both broker and controller as controllers only, so that leaders can be elected before their brokers start."},
		{"start", "Start the brokers."},
		{"elect", "Elect leaders."},
		{"abort", "End a hanging transaction."},
		{"restore", "Send saved records to the running cluster."},
		{"reset-groups", "Move consumer groups back, while their consumers are stopped."},
		{"restart-clients", "Start the producers and consumers again."},
		{"undo-setting", "Remove a temporary setting."},
		{"close", "Check that every record of the first evidence is accounted for, or record the losses that remain."},
		{"inspect", "Run a command that changes nothing."},
	}},
}
