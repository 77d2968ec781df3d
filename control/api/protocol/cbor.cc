// libcbor's cbor_load allocates whatever length a header announces, so only its streaming decoder
// is used. That allocates nothing.
#include "control/api/protocol/cbor.h"

#include <cbor.h>

#include <array>
#include <boost/json/value.hpp>
#include <cstdint>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"

namespace openefs::control {
namespace {

namespace json = boost::json;

constexpr int kMaxCborDepth = 32;
constexpr uint64_t kEpochTimeTag = 1;

struct CborToken {
  enum class Type { kInvalid, kScalar, kChunkedText, kArray, kMap, kTimeTag, kBreak };
  Type type = Type::kInvalid;
  json::value scalar = {};
  std::optional<size_t> items = {};  // of an array or map; none: until a break
};
using TokenType = CborToken::Type;

void EmitToken(void* out, CborToken token) { *static_cast<CborToken*>(out) = std::move(token); }

cbor_callbacks TokenCallbacks() {
  const auto scalar = [](void* out, auto value) { EmitToken(out, {TokenType::kScalar, value}); };
  const auto negative = [](void* out, auto value) {
    EmitToken(out, {TokenType::kScalar, -1 - static_cast<double>(value)});
  };
  cbor_callbacks on = cbor_empty_callbacks;
  on.uint8 = scalar;
  on.uint16 = scalar;
  on.uint32 = scalar;
  on.uint64 = scalar;
  on.negint8 = negative;
  on.negint16 = negative;
  on.negint32 = negative;
  on.negint64 = negative;
  on.float2 = on.float4 = scalar;
  on.float8 = scalar;
  on.boolean = scalar;
  on.null = on.undefined = [](void* out) { EmitToken(out, {TokenType::kScalar}); };
  on.string = [](void* out, cbor_data text, size_t size) {
    EmitToken(out, {TokenType::kScalar, json::string(reinterpret_cast<const char*>(text), size)});
  };
  on.string_start = [](void* out) { EmitToken(out, {TokenType::kChunkedText}); };
  on.array_start = [](void* out, size_t items) { EmitToken(out, {TokenType::kArray, {}, items}); };
  on.indef_array_start = [](void* out) { EmitToken(out, {TokenType::kArray}); };
  on.map_start = [](void* out, size_t items) { EmitToken(out, {TokenType::kMap, {}, items}); };
  on.indef_map_start = [](void* out) { EmitToken(out, {TokenType::kMap}); };
  on.indef_break = [](void* out) { EmitToken(out, {TokenType::kBreak}); };
  on.tag = [](void* out, uint64_t tag) {
    EmitToken(out, {tag == kEpochTimeTag ? TokenType::kTimeTag : TokenType::kInvalid});
  };
  return on;
}

// Recursive descent over libcbor's tokens.
class CborParser {
 public:
  explicit CborParser(std::string_view bytes) : rest_(bytes) {}

  bool Parse(json::value* value) { return ParseValue(Next(), 0, value) && rest_.empty(); }
  size_t unread_bytes() const { return rest_.size(); }

 private:
  CborToken Next() {
    static const cbor_callbacks callbacks = TokenCallbacks();
    CborToken token;
    if (rest_.empty()) return token;
    const cbor_decoder_result result = cbor_stream_decode(reinterpret_cast<cbor_data>(rest_.data()),
                                                          rest_.size(), &callbacks, &token);
    if (result.status != CBOR_DECODER_FINISHED) return {};
    rest_.remove_prefix(result.read);
    return token;
  }

  bool ParseValue(CborToken token, int depth, json::value* value) {
    if (depth > kMaxCborDepth) return false;
    switch (token.type) {
      case TokenType::kScalar:
        *value = std::move(token.scalar);
        return true;
      case TokenType::kTimeTag:
        return ParseValue(Next(), depth + 1, value) && value->is_number();
      case TokenType::kChunkedText:
        value->emplace_string();
        return ParseItems(token.items, depth + 1, value);
      case TokenType::kArray:
        value->emplace_array();
        return ParseItems(token.items, depth + 1, value);
      case TokenType::kMap:
        value->emplace_object();
        return ParseItems(token.items, depth + 1, value);
      default:
        return false;
    }
  }

  bool ParseItems(std::optional<size_t> items, int depth, json::value* container) {
    for (size_t i = 0; !items || i < *items; ++i) {
      CborToken token = Next();
      if (token.type == TokenType::kBreak) return !items;
      json::value item;
      if (!ParseValue(std::move(token), depth, &item)) return false;
      if (!AddItem(std::move(item), depth, container)) return false;
    }
    return true;
  }

  // An element of an array, a chunk of a text, or a key of a map, whose value follows.
  bool AddItem(json::value item, int depth, json::value* container) {
    if (json::array* array = container->if_array()) {
      array->push_back(std::move(item));
      return true;
    }
    if (!item.is_string()) return false;
    if (json::object* map = container->if_object()) {
      return ParseValue(Next(), depth, &(*map)[item.get_string()]);
    }
    container->get_string().append(item.get_string());
    return true;
  }

  std::string_view rest_;
};

// `encode` is one of libcbor's functions for the head of an item.
void AppendHead(std::string* out, auto encode, auto... argument) {
  std::array<unsigned char, 1 + sizeof(uint64_t)> head{};
  const size_t size = encode(argument..., head.data(), head.size());
  out->append(head.begin(), head.begin() + size);
}

void AppendCborText(std::string* out, std::string_view text) {
  AppendHead(out, cbor_encode_string_start, text.size());
  out->append(text);
}

void AppendCborValue(std::string* out, const json::value& value, bool is_time) {
  if (const json::object* map = value.if_object()) {
    out->append(EncodeCbor(*map));
  } else if (const json::array* array = value.if_array()) {
    AppendHead(out, cbor_encode_array_start, array->size());
    for (const json::value& item : *array) AppendCborValue(out, item, is_time);
  } else if (value.is_string()) {
    AppendCborText(out, value.get_string());
  } else if (value.is_number()) {
    if (is_time) AppendHead(out, cbor_encode_tag, kEpochTimeTag);
    AppendHead(out, cbor_encode_double, value.to_number<double>());
  } else if (value.is_bool()) {
    AppendHead(out, cbor_encode_bool, value.get_bool());
  } else {
    AppendHead(out, cbor_encode_null);
  }
}

}  // namespace

absl::StatusOr<json::object> DecodeCbor(std::string_view bytes) {
  if (bytes.empty()) return json::object();
  CborParser parser(bytes);
  json::value value;
  if (!parser.Parse(&value)) {
    return absl::InvalidArgumentError(
        absl::StrCat("The body has invalid or unsupported CBOR at byte ",
                     bytes.size() - parser.unread_bytes(), "."));
  }
  if (!value.is_object()) return absl::InvalidArgumentError("The body must be a CBOR map.");
  return std::move(value.get_object());
}

std::string EncodeCbor(const json::object& members) {
  std::string out;
  AppendHead(&out, cbor_encode_map_start, members.size());
  for (const auto& member : members) {
    AppendCborText(&out, member.key());
    AppendCborValue(&out, member.value(), member.key().starts_with("Timestamp"));
  }
  return out;
}

}  // namespace openefs::control
