answers = node['heartbeatd']
authkeys = Array(node.run_state['heartbeatd_authkeys'] || answers['authkeys']).join("\n").strip
raise "heartbeatd: node['heartbeatd']['authkeys'] is missing; hb_keygen prints its lines, and all nodes need the same" if authkeys.empty?

case answers['package']
when nil
when /\.deb$/
  dpkg_package 'heartbeatd' do
    source answers['package']
    options '--force-confdef --force-confold' # nobody is there to be asked: files that you changed stay
  end
when /\.rpm$/
  rpm_package 'heartbeatd' do
    source answers['package']
  end
else
  package answers['package']
end

# With --why-run on a new machine there is no hb_init to ask.
installed = proc { ::File.exist?('/usr/sbin/hb_init') }
written = nil

%w(ha.cf haresources haext.cf).each do |name|
  file "/etc/ha.d/#{name}" do
    content(lazy { (written ||= Heartbeatd.files(answers))[name] })
    mode(name == 'ha.cf' && !answers['fence'].empty? ? '0600' : '0644')
    sensitive !answers['fence'].empty? # it has passwords
    only_if(&installed)
    notifies :reload, 'service[heartbeat]'
  end
end

file '/etc/ha.d/authkeys' do
  content "#{authkeys}\n"
  mode '0600'
  sensitive true
  only_if(&installed)
  notifies :reload, 'service[heartbeat]'
end

# What heartbeat starts must not start at boot, too.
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
    not_if 'heartbeatd -s' # then it decides
  end
end

# A reload leaves the services alone, and refuses a file with an error.
service 'heartbeat' do
  supports status: true, reload: true
  action %i(enable start)
  only_if(&installed)
end
