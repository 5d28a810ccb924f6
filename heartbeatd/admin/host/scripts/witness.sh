#!/bin/sh

witness_state() {
	! systemctl cat heartbeat-witness >/dev/null 2>&1 || echo installed
	! systemctl -q is-active heartbeat 2>/dev/null || echo node
}

start_witness() {
	systemctl enable --now heartbeat-witness
	sync -f /etc
}

resolves() { ! getent ahosts "$1" >/dev/null 2>&1 || echo yes; }
