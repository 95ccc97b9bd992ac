package verdict

// These methods have no caller, but report.JSON.Verdict makes them a part of the released API.

// CopyAdvice returns BetterCopy if a hot copy leaves some range undetermined, and otherwise "".
func (c *Case) CopyAdvice() string {
	if c.TornCopies == c.NeedDetail {
		return ""
	}
	return c.Advice.Wait.BetterCopy()
}

// CollectAdvice is Collections with each command as a line of text.
func (c *Case) CollectAdvice() (advice string, commands []string) {
	advice, list := c.Collections()
	for _, x := range list {
		commands = append(commands, "on broker "+x.Broker+": "+x.Command)
	}
	return advice, commands
}
