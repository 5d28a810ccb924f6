package cluster

func init() { checking = true }
