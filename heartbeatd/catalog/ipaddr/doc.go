// Package ipaddr decides what the address scripts IPaddr, IPaddr2 and IPv6addr of
// resource.d decide: what their word means, whether the address is here, on which
// interface it belongs, and what is logged. heartbeatd/node/resource/addrscript carries it out.
//
// It knows the usual course only. Whatever is odd or wrong is not for it: then the script
// itself runs, so its complaints and exit statuses exist once.
package ipaddr
