answers = node['heartbeatd']
authkeys = Array(node.run_state['heartbeatd_authkeys'] || answers['authkeys']).join("\n").strip
raise "heartbeatd: node['heartbeatd']['authkeys'] is missing; hb_keygen prints its lines, and all nodes need the same" if authkeys.empty?

case answers['package']
when nil
when /\.deb$/
  dpkg_package 'heartbeatd' do
    source answers['package']
    options '--force-confdef --force-confold' # do not prompt; keep configuration files that were edited
  end
when /\.rpm$/
  rpm_package 'heartbeatd' do
    source answers['package']
  end
else
  package answers['package']
end

# A node with a fence device powers off a peer that stays silent for initdead, and Chef cannot know whether the peer is ready.
# So the first start is yours: when Chef has run on all nodes, run "systemctl enable --now heartbeat" on all of them at once.
fences = !answers['fence'].empty? || answers['settings'].any?(/^\s*stonith(_host)?\s/i)
waits = fences && !::File.exist?('/var/lib/heartbeat/hb_generation')
warn 'heartbeatd: not started, because it could fence its peer; when Chef has run on all nodes, start heartbeat on all of them at once' if waits

# With --why-run, a new machine has no hb init to run.
installed = proc { ::File.exist?('/usr/sbin/hb_init') }
written = nil
wanted = proc { written ||= Heartbeatd.files(answers).merge('authkeys' => { content: "#{authkeys}\n", mode: '0600' }) }

%w(ha.cf haresources haext.cf authkeys).each do |name|
  target = "/etc/ha.d/#{name}"

  # Chef gives the old file's mode to its backup, and for a moment to the new contents. So restrict the file to root first.
  file target do
    mode '0600'
    sensitive true
    only_if(&installed)
    only_if { wanted.call[name][:content].b != (::File.binread(target) if ::File.exist?(target)) }
  end

  file target do
    content(lazy { wanted.call[name][:content] })
    owner 'root'
    mode(lazy { wanted.call[name][:mode] })
    sensitive true # any attribute may contain a password
    only_if(&installed)
    notifies :reload, 'service[heartbeat]' unless waits
  end
end

# A service that heartbeat manages must not also start at boot.
answers['services'].each do |name|
  there = proc { !Dir["/etc/init.d/#{name}", "/{etc,lib,usr/lib}/systemd/system/#{name}.service"].empty? }

  service name do
    action :disable
    only_if(&there)
  end

  service name do
    action :stop
    only_if(&there)
    only_if(&installed)
    not_if 'heartbeatd -s' # a running heartbeat decides where the service runs
  end
end

# A reload keeps the services running. If a file has an error, heartbeat keeps the old configuration.
service 'heartbeat' do
  supports status: true, reload: true
  action(waits ? :disable : %i(enable start))
  only_if(&installed)
end
