// Lowers a backup's CPU priority below that of the servers on its machine (J16).
#pragma once

namespace ddb::backup {

/// For this thread and those that it starts, among the threads of its session or control group. A lower priority is kept.
void lower_thread_priority();

/// Lowers the priority of this program as far as the system allows. Call it before the first thread is started.
///
/// With autogroups (sched(7)), Linux shares the processors among sessions first, so that nice(2) means nothing to servers in other
/// sessions. There the call returns in a child with a session of its own. The parent stays where the terminal and job control reach it:
/// it passes on their signals, and ends as the child does. If the parent is killed, so is the child.
void run_in_background();

}  // namespace ddb::backup
