"""Every dialog of the console, and what a person enters there. console_safety_test.py fails if one is missing.

The order is one in which all of them can be carried out.
"""

import dataclasses

SOURCE, COPY, REPLICATED = "source", "copy", "replicated"  # the names of the test's file systems


@dataclasses.dataclass
class Form:
    page: str  # a tab of a file system, or an address that begins with "#"
    button: str  # a regular expression, as is the title
    title: str
    entries: dict = dataclasses.field(default_factory=dict)  # by the id of a field; "{name}" is the file system's
    ticks: tuple = ()
    on: tuple = (SOURCE, COPY)
    changes_access: bool = False
    is_refused: bool = False  # by the server, in the state that the test can bring about


POLICY = """{{"Statement": {{"Effect": "Allow", "Principal": "*", "Action": "elasticfilesystem:*"}}}}"""
ONCE = (SOURCE,)

FORMS = [
    Form("#/", "Create file system", "Create a file system", {"name": "created"}, on=ONCE),
    Form("#/backups", "Change the backup schedule", "Change the backup schedule", {"KeepWeekly": "8"}, on=ONCE),
    Form("", "Change mode", "Change the throughput mode", {"mode": "Elastic"}),
    Form("", "Change life cycle", "Change the life cycle", {"IAAfterDays": "After 90 days without access"}),
    Form("", "Create access point", "Create an access point", {"access-point-name": "new"}),
    Form("", "Delete the access point old", "Delete the access point .*"),
    Form("", "Delete the mount target .*", "Delete the mount target .*"),
    Form("", "Add a mount target in az-c", "Add a mount target in .*"),
    Form("snapshots", "Take snapshot", "Take a snapshot", {"name": "new"}),
    Form("snapshots", "Copy old", "Copy .* to a new file system", {"name": "copy-of-{name}"}),
    Form("snapshots", "Restore old", r"Restore \S+\?"),
    Form("snapshots", "Delete spare", r"Delete (old|spare|hourly-.*)\?"),
    Form("snapshots", "Set schedule", "Set a schedule", {"interval": "weekly", "kept": "9"}),
    Form("snapshots", "Remove the schedule hourly", "Remove the schedule .*"),
    Form("backups", "Delete the backup of .*", "Delete the backup of .*", on=(COPY,)),
    Form("backups", "Restore the backup of .*", "Restore the backup of .*", on=ONCE),
    Form("backups", "Back up now", "Back up now"),
    Form("backups", "Turn on daily backups", "Turn o(n|ff) daily backups.*"),
    Form("replication", "Turn off overwrite protection", "Turn o(n|ff) overwrite protection.*"),
    Form("replication", "Replicate", "Replicate this file system", on=ONCE),
    Form("replication", "Resume the replication", "Resume the replication.*", on=(REPLICATED,), is_refused=True),
    Form("replication", "End or fail over", "End the replication.*", on=(REPLICATED,)),
    Form("quotas", "Set quota", "Set a quota", {"member": "User id", "subject": "7", "files": "5"}),
    Form("quotas", "Edit the quota of the file system", "Quota of .*", {"files": "500"}),
    Form("quotas", "Edit the quota of each directory in /", "Quota of each .*", {"files": "50"}),
    Form("quotas", "Delete the quota of the file system", "Delete the quota of .*"),
    Form("quotas", "Delete the quota of each directory in /", "Delete the quota of each .*"),
    Form("locks", "Evict .*", "Evict .*", on=(REPLICATED,)),
    Form("file-audit", "Start recording", "Turn o(n|ff) the file audit log.*"),
    Form("tags", "Add tag", "Add a tag", {"key": "team", "value": "web"}),
    Form("tags", "Edit tag owner", "Edit tag .*", {"value": "storage"}),
    Form("tags", "Remove tag owner", "Remove tag .*"),
    Form("security-groups", "Create group", "Create a security group", {"name": "new"}, on=ONCE),
    Form("security-groups", "Add rule to office", "Allow NFS in .*", {"source": "10.8.0.0/16"}, on=ONCE),
    Form("security-groups", "Members of office", "Members of .*", {"members": "10.9.0.9"}, on=ONCE),
    Form("security-groups", "Remove the rule for 10.9.0.0/16", "Remove the rule for .*", on=ONCE),
    Form("security-groups", "Delete the group spare", "Delete the group .*", on=ONCE),
    Form("security-groups", "Change the groups of .*", "Security groups of .*", ticks=("office",), changes_access=True),
    Form("policy", "Change source ports", "Change the source ports", {"source-ports": "Any port"}, changes_access=True),
    Form("policy", "Turn off ACLs", "Turn o(n|ff) ACLs.*"),
    Form("policy", "Change restrictions", "Change the restrictions", ticks=("Prevent anonymous access",), changes_access=True),
    Form("policy", "Edit policy", "Edit the policy", {"text": POLICY}, on=ONCE, changes_access=True),
    Form("policy", "Delete the policy", "Delete the policy.*", on=ONCE, changes_access=True),
    Form("tags", "Protect", "Turn o(n|ff) deletion protection.*", on=ONCE),
    Form("tags", "Delete", r"Delete (source|copy)\?", {"confirm": "{name}"}, on=(COPY,), changes_access=True),
]
