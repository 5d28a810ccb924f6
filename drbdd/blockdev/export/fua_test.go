package export

// WriteFUA lets blocktest.TestFrontEnd check FUA writes, too.
func (c *nbdClient) WriteFUA(p []byte, off int64) error {
	return c.do(cmdFlagFUA, cmdWrite, off, len(p), p, nil)
}
