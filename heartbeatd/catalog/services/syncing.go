package services

import (
	"slices"
)

// syncing has the data directories of further services that sync before they answer. The table has no row for them.
var syncing = map[string][]string{
	"postfix": {"/var/spool/postfix", "/var/lib/postfix"},
	"exim4":   {"/var/spool/exim4"},
	"exim":    {"/var/spool/exim"},
	"slapd":   {"/var/lib/ldap"},
	"dirsrv":  {"/var/lib/dirsrv"},
	"etcd":    {"/var/lib/etcd"},
}

// Syncs reports whether a resource is known to sync its data before it answers, and where it usually keeps that data.
func Syncs(resource string) (data []string, known bool) {
	if s := Find(resource); s != nil {
		return slices.Concat(s.Data, s.MoreData), s.Syncs
	}
	name, _ := split(resource)
	data, known = syncing[name]
	return data, known
}

// Buffering says what a crash loses of a service that keeps acknowledged data in memory, or returns "".
func Buffering(resource string) string {
	if name, _ := split(resource); name != "mosquitto" {
		return ""
	}
	return `Mosquitto acknowledges a message before it saves it, so a crash can lose the messages since its last save. Unless its configuration sets autosave_interval, ` +
		`it will save after each change, which is slow with long queues. Without "persistence true", it saves nothing.`
}
