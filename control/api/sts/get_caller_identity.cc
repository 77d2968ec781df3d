#include "common/policy/arn.h"
#include "control/api/sts/actions.h"
#include "control/web/http/xml.h"

namespace openefs::control::sts {

QueryResult GetCallerIdentity(const QueryCall& call) {
  const Caller& caller = call.caller;
  // The ARN of a role's session has no path. The access key stands for the name of the session.
  const std::string arn =
      caller.role.empty()
          ? policy::UserArn(caller.account, caller.user)
          : absl::StrCat("arn:aws:sts::", caller.account, ":assumed-role/",
                         caller.role.substr(caller.role.rfind('/') + 1), "/", caller.access_key);
  return XmlText("Arn", arn) + XmlText("UserId", caller.access_key) +
         XmlText("Account", caller.account);
}

}  // namespace openefs::control::sts
