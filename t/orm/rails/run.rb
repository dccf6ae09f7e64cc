# Rails' db:migrate, db:rollback, db:migrate:status, db:schema:dump and db:schema:load, without the rest of Rails.
require "active_record"

ActiveRecord::Base.establish_connection(adapter: "postgresql", host: ENV["PGHOST"], port: ENV["PGPORT"], database: ENV["PGDATABASE"], username: ENV["PGUSER"])
ActiveRecord::Migration.verbose = false
ActiveRecord::SchemaDumper.ignore_tables = [/^(?!ar_)/]
ActiveRecord::Migrator.migrations_paths = [File.join(__dir__, "migrate")]
database = ActiveRecord.version >= Gem::Version.new("7.2") ? ActiveRecord::Base.connection_pool : ActiveRecord::Base.connection
context = database.migration_context
case ARGV[0]
when "migrate" then context.migrate
when "rollback" then context.rollback(ARGV[1].to_i)
when "status" then context.migrations_status.each { |one| puts one.join(" ") }
when "dump" then ActiveRecord::SchemaDumper.dump(database, $stdout)
when "load" then load ARGV[1]
end
