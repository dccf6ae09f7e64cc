// rusqlite: adds a row to the database in the first argument, and prints its name.
fn main() -> rusqlite::Result<()> {
    let mut db = rusqlite::Connection::open(std::env::args().nth(1).expect("a database"))?;
    assert!(db.pragma_query_value(None, "foreign_keys", |row| row.get::<_, bool>(0))?);
    let transaction = db.transaction()?;
    transaction.execute("INSERT INTO visit (name) VALUES (?)", ["rust"])?;
    let id = transaction.last_insert_rowid();
    transaction.commit()?;
    let name: String = db.query_row("SELECT name FROM visit WHERE id = ?", [id], |row| row.get(0))?;
    println!("{name}");
    Ok(())
}
