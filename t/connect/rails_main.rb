# The models for Rails's example in ddb-connect(7), whose files are in the working directory.
require "active_record"
require "yaml"

ActiveRecord::Base.establish_connection(YAML.load_file("database.yml")["production"])
class Account < ActiveRecord::Base; end
class Request < ActiveRecord::Base; end

load "./deposit.rb"
deposit(ENV.fetch("KEY"))
