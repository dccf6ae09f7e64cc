// Notifies systemd of a service's state.
#pragma once

namespace ddb::cli {

/// For the times in which a server has no loop that obeys signals: SIGHUP never ends it.
void ignore_hangups();
/// It serves: whoever is ordered after it may begin. Nothing happens where systemd has not started it, as sd_notify(3).
void tell_ready();
/// It is on its way out, and may take its time.
void tell_stopping();

}  // namespace ddb::cli
