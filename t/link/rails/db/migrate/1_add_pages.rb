class AddPages < ActiveRecord::Migration[6.1]
  def change
    create_table(:pages) { |table| table.string :path, index: { unique: true } }
    add_reference :visit, :page, foreign_key: true
    change_column_null :visit, :name, false
  end
end
