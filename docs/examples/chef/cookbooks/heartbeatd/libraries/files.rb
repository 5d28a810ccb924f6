require 'fileutils'
require 'open3'
require 'tmpdir'

module Heartbeatd
  # Runs hb init with these attributes, checks the result with hb check, and returns the content and mode of each file by name.
  # hb init gives mode 600 to a file that contains a secret.
  def self.files(answers)
    options = answers['nodes'].map { |name, address| "--node=#{name}=#{address}" }
    { 'vip' => 'vip', 'services' => 'service', 'groups' => 'group', 'drbd' => 'drbd', 'fence' => 'fence', 'witness' => 'witness',
      'links' => 'set', 'settings' => 'set' }.each do |name, option|
      options += Array(answers[name]).map { |value| "--#{option}=#{value}" }
    end
    Dir.mktmpdir('heartbeatd.') do |parent|
      # hb check reads the node's own drbd.conf only if there is none in or beside the directory.
      dir = File.join(parent, 'new')
      run('hb', 'init', '-y', '-d', dir, *options)
      FileUtils.rm_f(File.join(dir, 'drbd.conf'))
      run('hb', 'check', '-C', dir, worst: 1) # 1: there are warnings
      %w(ha.cf haresources haext.cf).map do |name|
        path = File.join(dir, name)
        [name, { content: File.read(path), mode: format('%04o', File.stat(path).mode & 0o777) }]
      end.to_h
    end
  end

  def self.run(*command, worst: 0)
    out, status = Open3.capture2e(*command)
    raise "#{command.first(2).join(' ')}: #{out}" if status.exitstatus.nil? || status.exitstatus > worst
    warn "#{command.first(2).join(' ')}: #{out}" unless status.success?
  end
end
