// ddb-sqlite: programs written for SQLite work on a cluster. See ddb-sqlite(1).
#include "adopt.hpp"
#include "cli/tool.hpp"
#include "enrol.hpp"
#include "give_back.hpp"
#include "pg/routine/library.hpp"
#include "run.hpp"
#include "serve.hpp"
#include "status.hpp"

int main(int argc, char** argv) {
  using namespace ddb;
  pg::share_functions();
  cli::Tool tool{"ddb-sqlite", "let programs written for SQLite work on a cluster"};

  sqlite::AdoptArguments adopt;
  tool.command("adopt", "move a SQLite database into the cluster")
      .with_oracle_or_data(adopt.directory)
      .option("--database", adopt.database, "name of the new database in the cluster; default: that of the file")
      .option("--writers", adopt.writers,
              "how writers share it: turns (the default), single or concurrent; also of an adopted file")
      .option("--paths", adopt.paths,
              "where a stub opens it: at any path (the default), or only at enrolled ones; also of an adopted file")
      .flag("--leave-out", adopt.leave_out, "go on although some objects cannot come along")
      .option("file", adopt.file, "the SQLite database")
      .required()
      .action([&](cli::Context& context) { return sqlite::adopt(context, adopt); });

  sqlite::EnrolArguments enrol;
  tool.command("enrol", "let programs open a copied stub at its path")
      .flag("--remove", enrol.removes, "take the paths off the list instead")
      .option("file", enrol.file, "a stub of the database")
      .required()
      .option("path", enrol.paths, "paths on any machine; default: that of the file")
      .action([&](cli::Context& context) { return sqlite::enrol_paths(context, enrol); });

  std::vector<std::string> command;
  tool.command("run", "run a program that finds adopted databases in the cluster")
      .command_line(command, "the program and its arguments")
      .required()
      .action([&](cli::Context& context) { return sqlite::run(context, command); });

  std::string file;
  tool.command("return", "make an adopted database a SQLite file again")
      .option("file", file, "the adopted file")
      .required()
      .action([&](cli::Context& context) { return sqlite::give_back(context, file); });

  std::vector<std::string> files;
  tool.command("status", "print where the databases of files are")
      .with_output()
      .option("file", files, "SQLite databases, adopted or not")
      .required()
      .action([&](cli::Context& context) { return sqlite::status(context, files); });

  std::string directory;
  tool.command("serve", "the server of a directory; programs start it themselves")
      .option("directory", directory, "what --data named")
      .required()
      .action([&](cli::Context&) { return sqlite::serve(directory); });
  return tool.run(argc, argv);
}
