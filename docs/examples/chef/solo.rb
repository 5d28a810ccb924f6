# Copy this directory to each node, and run there: chef-solo -c solo.rb (or cinc-solo)
cookbook_path File.expand_path('cookbooks', __dir__)
json_attribs File.expand_path('cluster.json', __dir__)
