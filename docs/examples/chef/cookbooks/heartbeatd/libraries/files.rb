require 'open3'
require 'tmpdir'

module Heartbeatd
  # Runs hb init with these attributes, checks the result with hb check, and returns the contents of the files by name.
  def self.files(answers)
    options = answers['nodes'].map { |name, address| "--node=#{name}=#{address}" }
    { 'vip' => 'vip', 'services' => 'service', 'groups' => 'group', 'drbd' => 'drbd', 'fence' => 'fence', 'witness' => 'witness',
      'links' => 'set', 'settings' => 'set' }.each do |name, option|
      options += Array(answers[name]).map { |value| "--#{option}=#{value}" }
    end
    Dir.mktmpdir('heartbeatd.') do |dir|
      run('hb', 'init', '-y', '-d', dir, *options)
      run('hb', 'check', '-C', dir, worst: 1) # 1: there are warnings
      %w(ha.cf haresources haext.cf).map { |name| [name, File.read(File.join(dir, name))] }.to_h
    end
  end

  def self.run(*command, worst: 0)
    out, status = Open3.capture2e(*command)
    raise "#{command.first(2).join(' ')}: #{out}" if status.exitstatus.nil? || status.exitstatus > worst
  end
end
