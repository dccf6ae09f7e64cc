// JDBC: adds a row to app.db, and prints what it finds.
import java.sql.DriverManager;
import java.sql.SQLException;

public class App {
  public static void main(String[] arguments) throws SQLException {
    try (var db = DriverManager.getConnection("jdbc:sqlite:app.db")) {
      db.setAutoCommit(false);
      var insert = db.prepareStatement("INSERT INTO visit (name) VALUES (?)");
      insert.setString(1, "java");
      insert.executeUpdate();
      db.commit();
      var key = db.getMetaData().getPrimaryKeys(null, null, "visit");
      var row = db.createStatement().executeQuery("SELECT name FROM visit WHERE id = last_insert_rowid()");
      if (key.next() && row.next()) System.out.println(key.getString("COLUMN_NAME") + " " + row.getString(1));
    }
  }
}
