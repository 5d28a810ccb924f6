# shellcheck shell=bash
page() { SCRIPT_FILENAME=/run/$1.php REQUEST_METHOD=GET cgi-fcgi -bind -connect /run/php/php8.?-fpm.sock; }
client() { page fast | grep 42; }

stock() {
	echo '<?= 6 * 7 ?>' >/run/fast.php
	echo '<?php while (true) { echo str_repeat(" ", 9000); flush(); sleep(1); }' >/run/slow.php
}

saturated() {
	hold 5 'SCRIPT_FILENAME=/run/slow.php REQUEST_METHOD=GET cgi-fcgi -bind -connect /run/php/php8.?-fpm.sock >/dev/null'
	await sh -c 'systemctl status "php8.?-fpm.service" | grep "active: 5"'
}
