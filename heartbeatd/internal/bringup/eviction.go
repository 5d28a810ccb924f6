package bringup

// drbdd.cf belongs to one node and may have the operator's settings, so hb_init appends to it instead of replacing it.
const (
	hasEviction = `grep -qs '^[[:space:]]*evict-after' /etc/drbdd.cf`
	addEviction = `printf '\nevict-after 6\n' >>/etc/drbdd.cf`
)

// EvictionScript adds the setting, unless a resource is up. It skips an older drbdd, which would refuse to start with the setting.
const EvictionScript = `if drbdd --help 2>/dev/null | grep -q evict-after && ! drbdsetup events2 --now 2>/dev/null | grep -q '^exists resource'; then
	` + hasEviction + ` || ` + addEviction + `
	sync -f /etc
	systemctl try-restart drbdd
fi
`
