package ocf

import (
	"cmp"
	"fmt"
	"html"
	"slices"
	"strings"

	"example.org/classicha.git/internal/release"
)

// param is a parameter of the resource in Pacemaker's configuration.
type param struct{ name, kind, deflt, about string }

var (
	resourceName = param{"drbd_resource", "string", "", "Name of the resource in drbd.conf"}
	confFile     = param{"drbdconf", "string", "/etc/drbd.conf", "Path of drbd.conf"}
	scoreList    = param{"adjust_master_score", "string", "0 10 1000 10000", "Promotion scores for a Consistent disk, UpToDate data only on the peer, a disconnected UpToDate Secondary, and any other UpToDate disk"}
	selfOutdate  = param{"stop_outdates_secondary", "boolean", "false", "Outdate a Secondary that stops or is disconnected while another node stays promoted"}
	noNotify     = param{"ignore_missing_notifications", "boolean", "false", "Allow a clone without notify=true"}
	peerWait     = param{"wfc_timeout", "integer", "5", "Seconds to wait for the peer at start"}
	yieldScore   = param{"remove_master_score_if_peer_primary", "string", "false", "Remove the promotion score while the peer is an UpToDate Primary: true, false, or unexpected (only if Pacemaker has not promoted the peer)"}
	yieldPromote = param{"fail_promote_early_if_peer_primary", "boolean", "false", "Try to promote only once if the peer is a Primary that Pacemaker has not promoted"}
	unfence      = param{"unfence_if_all_uptodate", "boolean", "false", "Run the unfence-peer handler on the Primary whenever all disks are UpToDate"}
	unfenceArgs  = param{"unfence_extra_args", "string", "--quiet --flock-required --flock-timeout 0 --unfence-only-if-owner-match", "Options for the unfence-peer handler when unfence_if_all_uptodate runs it"}
	versionFrom  = param{"require_drbd_module_version_ge", "string", "8.0.0", "Oldest acceptable DRBD version"}
	versionBelow = param{"require_drbd_module_version_lt", "string", "10.0.0", "First DRBD version that is too new"}
	connectLate  = param{"connect_only_after_promote", "boolean", "false", "Connect at promotion instead of at start"}

	params = []param{resourceName, confFile, scoreList, selfOutdate, noNotify, peerWait, yieldScore, yieldPromote, unfence, unfenceArgs,
		versionFrom, versionBelow, connectLate}
)

const paramPrefix = "OCF_RESKEY_"

func (a *agent) text(p param) string { return cmp.Or(a.Getenv(paramPrefix+p.name), p.deflt) }

func (a *agent) is(p param) bool { return isTrue(a.text(p)) }

func isTrue(word string) bool {
	return slices.Contains([]string{"true", "yes", "y", "on", "1", "ja"}, strings.ToLower(word))
}

// meta is what Pacemaker tells of the clone or the action. Since 2.1 it says promoted for master, and unpromoted
// for slave.
func (a *agent) meta(name string) string {
	older := strings.NewReplacer("unpromoted", "slave", "promoted", "master").Replace(name)
	return cmp.Or(a.Getenv(paramPrefix+"CRM_meta_"+name), a.Getenv(paramPrefix+"CRM_meta_"+older))
}

// others are the nodes but this one in some lists of a notification.
func (a *agent) others(lists ...string) (nodes []string) {
	for _, l := range lists {
		nodes = append(nodes, strings.Fields(a.meta("notify_"+l+"_uname"))...)
	}
	return slices.DeleteFunc(nodes, a.isMe)
}

// isMe: Pacemaker may know the node by another name than the kernel.
func (a *agent) isMe(node string) bool {
	return strings.EqualFold(node, a.Hostname) || strings.EqualFold(node, a.meta("on_node"))
}

// metaData is of version 1.0 of the API, in which reload also takes changed parameters.
func metaData() string {
	describe := func(text string) string {
		return fmt.Sprintf(`<longdesc lang="en">%[1]s.</longdesc><shortdesc lang="en">%[1]s</shortdesc>`, html.EscapeString(text))
	}
	list := ""
	for _, p := range params {
		key, deflt := "", fmt.Sprintf(" default=%q", p.deflt)
		if p == resourceName {
			key, deflt = ` unique="1" required="1"`, ""
		}
		list += fmt.Sprintf("<parameter name=%q%s>\n%s\n<content type=%q%s/>\n</parameter>\n", p.name, key, describe(p.about), p.kind, deflt)
	}
	return fmt.Sprintf(`<?xml version="1.0"?>
<resource-agent name="drbd" version=%q>
<version>1.0</version>
%s
<parameters>
%s</parameters>
<actions>
<action name="start" timeout="240"/>
<action name="stop" timeout="100"/>
<action name="promote" timeout="90"/>
<action name="demote" timeout="90"/>
<action name="monitor" timeout="20" interval="10" role="Master"/>
<action name="monitor" timeout="20" interval="20" role="Slave"/>
<action name="notify" timeout="90"/>
<action name="reload" timeout="30"/>
<action name="validate-all" timeout="20"/>
<action name="meta-data" timeout="5"/>
</actions>
</resource-agent>
`, release.Version, describe("A block device replicated by drbdd, managed as a promotable clone"), list)
}
