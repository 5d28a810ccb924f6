package services

import (
	"slices"
	"strings"
)

// These are the units and the queues of the mail servers that provide sendmail.
var (
	mailServers = strings.Fields("postfix exim4 exim sendmail sm-client opensmtpd smtpd courier courier-mta qmail qmail-send nullmailer masqmail")
	mailQueues  = strings.Fields(`/var/spool/postfix/maildrop /var/spool/exim4/input /var/spool/exim/input /var/spool/mqueue /var/spool/mqueue-client
		/var/spool/clientmqueue /var/spool/smtpd /var/lib/courier /var/spool/courier /var/qmail/queue /var/lib/qmail/queue /var/spool/nullmailer
		/var/spool/masqmail /var/spool/dma`)
)

// IsMailServer reports whether a resource is a mail server that provides sendmail. A further instance does not.
func IsMailServer(resource string) bool {
	name, instance := split(resource)
	return slices.Contains(mailServers, name) && (instance == "" || instance == "-")
}

// HoldsMailQueue reports whether a directory contains a queue into which sendmail writes.
func HoldsMailQueue(dir string) bool {
	return slices.ContainsFunc(mailQueues, func(queue string) bool { return Within(queue, dir) })
}
