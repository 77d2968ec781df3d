// Filtered listings, a page at a time.
#pragma once

#include <boost/json/array.hpp>
#include <cstdint>
#include <string>
#include <utility>

#include "control/api/backup/describe.h"
#include "control/api/efs/listing.h"

namespace openefs::control::backup {

inline constexpr uint32_t kMaxPageItems = 1'000;

// From NextToken and MaxResults.
efs::PageWanted PageOf(const Call& call, uint32_t most = kMaxPageItems);
// `last` is the marker of the next page; empty: there is none.
ApiReply PageReply(const char* member, boost::json::array items, const std::string& last);

// Whether the description of an item passes the filters of the request.
bool MatchesFilters(const efs::Input& input, const boost::json::object& item);

// Lists the records below `prefix`, whose keys end in their ids. `read` may follow an index
// instead. A page can be short, or even empty, if few records match.
template <typename Message>
ApiReply ListPage(const Call& call, const std::string& prefix, const char* member,
                  decltype(&efs::ListRecords) read = efs::ListRecords) {
  const efs::PageWanted wanted = PageOf(call);
  const efs::Listing listing = read(call, prefix, {wanted.marker, kMaxPageItems});
  boost::json::array items;
  std::string last;
  for (const Message& message : efs::ParseAll<Message>(call, listing)) {
    boost::json::object item = Describe(call, message);
    if (!MatchesFilters(call.input, item)) continue;
    if (items.size() == wanted.limit) return PageReply(member, std::move(items), last);
    items.push_back(std::move(item));
    if constexpr (requires { message.id(); }) {
      last = message.id();
    } else {
      last = message.name();
    }
  }
  return PageReply(member, std::move(items), listing.next);
}

}  // namespace openefs::control::backup
