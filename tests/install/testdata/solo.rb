# Stands for chef-solo where there is none: ruby solo.rb -c solo.rb. It knows the resources that the cookbook
# uses, and converges them for real, in the order and with the notifications of Chef.
require 'fileutils'
require 'json'
require 'open3'

def deep
  Hash.new { |hash, key| hash[key] = deep }
end

def merge(into, from)
  from.each { |key, value| value.is_a?(Hash) && into.key?(key) && !into[key].empty? ? merge(into[key], value) : into[key] = value }
end

class Resource
  attr_reader :kind, :name, :later

  def initialize(kind, name, &block)
    @kind, @name, @set, @guards, @later = kind, name, {}, [], []
    @set[:action] = { 'file' => :create, 'service' => :nothing }.fetch(kind, :install)
    instance_eval(&block) if block
  end

  %i(action content mode options owner sensitive source supports).each do |property|
    define_method(property) { |value| @set[property] = value }
  end

  def lazy(&block) = block
  def only_if(command = nil, &block) = @guards << -> { test(command, block) }
  def not_if(command = nil, &block) = @guards << -> { !test(command, block) }
  def notifies(action, to) = @later << [action, to]
  def test(command, block) = block ? block.call : system(command, out: File::NULL, err: File::NULL)
  def to_s = "#{kind}[#{name}]"

  # Whether something has changed.
  def run(actions = @set[:action])
    return false unless @guards.all?(&:call)
    Array(actions).map { |action| send("#{action}_#{kind}") }.any?
  end

  def sh(*command)
    out, status = Open3.capture2e(*command)
    raise "#{self}: #{command.join(' ')}: #{out}" unless status.success?
    true
  end

  def value(property) = @set[property].respond_to?(:call) ? @set[property].call : @set[property]

  # As in Chef, a backup has the mode of the old file, and a resource without content only creates the file and sets its mode.
  def create_file
    text, mode = value(:content), value(:mode).to_i(8)
    old = File.read(name) if File.exist?(name)
    text ||= old || ''
    return false if old == text && File.stat(name).mode & 0o777 == mode
    if old && old != text
      FileUtils.mkdir_p("/var/chef/backup#{File.dirname(name)}")
      FileUtils.cp(name, "/var/chef/backup#{name}.chef-#{Time.now.strftime('%Y%m%d%H%M%S.%6N')}", preserve: true)
    end
    File.open("#{name}.new", 'w', mode) { |f| f.write(text) }
    File.chmod(mode, "#{name}.new")
    File.rename("#{name}.new", name)
    puts text unless @set[:sensitive]
    true
  end

  def install_dpkg_package
    version = Open3.capture2('dpkg-deb', '-f', @set[:source], 'Version').first.strip
    return false if Open3.capture2e('dpkg-query', '-W', '-f', '${db:Status-Abbrev}${Version}', name).first == "ii #{version}"
    sh('dpkg', *@set[:options].split, '-i', @set[:source])
  end

  def links = Dir["/etc/rc[2-5].d/S*#{name}"]
  def enable_service = links.empty? && (sh('update-rc.d', name, 'defaults') & sh('update-rc.d', name, 'enable'))
  def disable_service = !links.empty? && sh('update-rc.d', name, 'disable')
  def runs? = system("/etc/init.d/#{name}", 'status', out: File::NULL, err: File::NULL)
  def start_service = !runs? && system("/etc/init.d/#{name}", 'start', out: File::NULL, err: File::NULL)
  def stop_service = runs? && sh("/etc/init.d/#{name}", 'stop')
  def reload_service = sh("/etc/init.d/#{name}", 'reload')
end

class Recipe
  attr_reader :node, :all

  def initialize(node)
    @node, @all = node, []
  end

  def default = node

  %w(dpkg_package rpm_package package file service).each do |kind|
    define_method(kind) { |name, &block| all << Resource.new(kind, name, &block) }
  end
end

here = File.dirname(File.expand_path(ARGV.last))
cookbook = "#{here}/cookbooks/heartbeatd"
node = deep
node.define_singleton_method(:run_state) { {} }
node['network']['default_interface'] = 'eth0'
recipe = Recipe.new(node)
recipe.instance_eval(File.read("#{cookbook}/attributes/default.rb"))
merge(node, JSON.parse(File.read("#{here}/cluster.json")))
Dir["#{cookbook}/libraries/*.rb"].each { |library| load library }
recipe.instance_eval(File.read("#{cookbook}/recipes/default.rb"), "#{cookbook}/recipes/default.rb")

changed = recipe.all.select { |resource| resource.run.tap { |is| puts "#{resource} changed" if is } }
changed.flat_map(&:later).uniq.each { |action, to| recipe.all.find { |resource| resource.to_s == to }.run(action) }
puts "#{changed.size}/#{recipe.all.size} resources updated"
