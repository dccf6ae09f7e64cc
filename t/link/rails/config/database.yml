development:
  adapter: sqlite3
  database: ../app.db
  timeout: 60000
