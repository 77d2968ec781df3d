#include "host/setup/probe.h"

#include <array>
#include <boost/asio/connect.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/read.hpp>
#include <boost/asio/write.hpp>
#include <boost/endian/conversion.hpp>
#include <chrono>
#include <cstdint>

#include "common/host_port.h"
#include "host/setup/addresses.h"

namespace openefs {
namespace {

using boost::asio::ip::tcp;

constexpr auto kPatience = std::chrono::seconds(2);

// RFC 5531: a record of one fragment, the call, no credentials; NFS is program 100003.
constexpr uint32_t kLastFragment = 0x80000000;
constexpr std::array<uint32_t, 11> kNullCall = {
    kLastFragment | 40, 1, 0, 2, 100003, 4, 0, 0, 0, 0, 0};
constexpr size_t kReplyWords = 7;  // the record's mark and what an accepted reply begins with

class Probe {
 public:
  bool Connect(const std::string& address) {
    boost::system::error_code error;
    const auto found = tcp::resolver(io_).resolve(HostIn(address), PortIn(address), error);
    if (error) return false;
    return Within([&](auto done) {
      boost::asio::async_connect(socket_, found,
                                 [done](const auto& why, const auto&) { done(why); });
    });
  }

  NfsAnswer CallNull() {
    std::array<uint32_t, kNullCall.size()> call = kNullCall;
    for (uint32_t& word : call) boost::endian::native_to_big_inplace(word);
    std::array<uint32_t, kReplyWords> reply = {};
    const bool answered = Within([&](auto done) {
      boost::asio::async_write(
          socket_, boost::asio::buffer(call), [&, done](const auto& error, size_t) {
            if (error) return done(error);
            boost::asio::async_read(socket_, boost::asio::buffer(reply),
                                    [done](const auto& why, size_t) { done(why); });
          });
    });
    constexpr uint32_t kReply = 1;
    const bool served = answered && boost::endian::big_to_native(reply[2]) == kReply;
    return served ? NfsAnswer::kServes : hung_up_ ? NfsAnswer::kRefuses : NfsAnswer::kNone;
  }

 private:
  template <typename Start>
  bool Within(Start start) {
    bool good = false;
    start([&](const boost::system::error_code& error) {
      good = !error;
      hung_up_ = error == boost::asio::error::eof || error == boost::asio::error::connection_reset;
    });
    io_.restart();
    io_.run_for(kPatience);
    if (!good) {
      boost::system::error_code ignored;
      (void)socket_.close(ignored);
      io_.restart();
      io_.run();  // what was started refers to this frame
    }
    return good;
  }

  bool hung_up_ = false;
  boost::asio::io_context io_;
  tcp::socket socket_{io_};
};

}  // namespace

NfsAnswer AskNfs(const std::string& host, int port) {
  Probe probe;
  return probe.Connect(HostPort(host, port)) ? probe.CallNull() : NfsAnswer::kNone;
}

}  // namespace openefs
