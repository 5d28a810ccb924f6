package policy

import (
	"time"

	"example.org/classicha.git/heartbeatd/cluster/arbiter"
	"example.org/classicha.git/heartbeatd/cluster/internal/state/roster"
	"example.org/classicha.git/heartbeatd/cluster/model"
	"example.org/classicha.git/heartbeatd/wire/message"
)

// Defaults is embedded by each policy, and supplies the methods that the policy does not need.
type Defaults struct{}

func (Defaults) Joined()                                                          {}
func (Defaults) PeerProved(p *roster.Peer)                                        {}
func (Defaults) PeerActive(p *roster.Peer)                                        {}
func (Defaults) PeerRestarted(p *roster.Peer)                                     {}
func (Defaults) PeerReturned(p *roster.Peer)                                      {}
func (Defaults) TakeOver(p *roster.Peer)                                          {}
func (Defaults) AwaitFence(p *roster.Peer)                                        {}
func (Defaults) SurvivedFence(p *roster.Peer)                                     {}
func (Defaults) WasFenced(p *roster.Peer, gen uint64)                             {}
func (Defaults) MayRun(*roster.Peer, int) bool                                    { return true }
func (Defaults) Permits(int) bool                                                 { return true }
func (Defaults) MayAsk() bool                                                     { return true }
func (Defaults) PeerLeft(p *roster.Peer)                                          {}
func (Defaults) Starting(p *roster.Peer, m *message.Message)                      {}
func (Defaults) Resource(p *roster.Peer, m *message.Message)                      {}
func (Defaults) AskResources(p *roster.Peer, m *message.Message)                  {}
func (Defaults) TakeoverRequest(p *roster.Peer, m *message.Message)               {}
func (Defaults) FencedBy(p *roster.Peer, m *message.Message)                      {}
func (Defaults) Message(p *roster.Peer, t string, m *message.Message) (mine bool) { return false }
func (Defaults) Owner(int) (model.Ownership, string)                              { return model.Unsettled, "" }
func (Defaults) TookOver(int) bool                                                { return false }
func (Defaults) Holds(int) bool                                                   { return true }
func (Defaults) StartEnded([]int)                                                 {}
func (Defaults) CanLeave(int) bool                                                { return false }
func (Defaults) Leave(int)                                                        {}
func (Defaults) Together(g int) []int                                             { return []int{g} }
func (Defaults) CanRelease(model.Class) (holds, now bool)                         { return false, false }
func (Defaults) FailsBack(int) bool                                               { return false }
func (Defaults) IsLastCandidate(int) bool                                         { return false }
func (Defaults) Moving() bool                                                     { return false }
func (Defaults) BeginMaintenance()                                                {}
func (Defaults) EndMaintenance()                                                  {}
func (Defaults) HoldRunning()                                                     {}
func (Defaults) LeaveAlone(*roster.Peer)                                          {}
func (Defaults) Idle() bool                                                       { return true }
func (Defaults) Saved() model.Saved                                               { return model.Saved{} }
func (Defaults) Timers()                                                          {}
func (Defaults) Next() (t time.Time)                                              { return t }
func (Defaults) IsFencer(p *roster.Peer) bool                                     { return true }
func (Defaults) FenceRank(p *roster.Peer) arbiter.Rank                            { return 0 }
func (Defaults) StopEnded()                                                       {}
func (Defaults) Readmit(int) bool                                                 { return true }
func (Defaults) ScriptRequest(string)                                             {}
func (Defaults) Publish()                                                         {}
func (Defaults) SendsReports() bool                                               { return false }
func (Defaults) PerGroup() bool                                                   { return false }
func (Defaults) FailedClaims() []int                                              { return nil }
func (Defaults) PeerOwns(*roster.Peer, int) bool                                  { return true }
func (Defaults) ReportsRunning(*roster.Peer, int) bool                            { return false }
func (Defaults) CheckMove(int, bool, *roster.Peer) error                          { return nil }
func (Defaults) Move(int, bool)                                                   {}
func (Defaults) SwitchTarget(int, func(*roster.Peer) bool) *roster.Peer           { return nil }
func (Defaults) SwitchOver(int, *roster.Peer)                                     {}
func (Defaults) SuppressFailback(int)                                             {}
func (Defaults) MayGiveUp(int) bool                                               { return false }
func (Defaults) GiveUp(int)                                                       {}
