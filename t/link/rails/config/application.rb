require "rails"
require "active_record/railtie"

class Application < Rails::Application
  config.root = File.expand_path("..", __dir__)
  config.eager_load = false
end

class Visit < ActiveRecord::Base
  self.table_name = "visit"
end
