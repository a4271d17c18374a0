import { always, type NamespacePart, roleFor } from '../../agent/framework/admin-call/policy.ts'
import { type DeclaredCall, declaredCalls } from '../../test/checks/declared-calls.ts'
import { code, table } from './markdown.ts'

const introduction = `# Administrative API

The \`skein\` commands and the web dashboard make the same calls. A call has a caller, a permission and a target node. Any full peer authorizes
it, audits it, and passes it on to its target. Authorization needs no quorum. Root on a node uses a Unix socket, and may make every call.

## Permissions

RBAC sees a call as the cluster-scoped resource \`calls\` of the group \`admin.skein.local\`, with the verb \`get\` if it only reads, and \`create\` otherwise.
Calls that amount to root also need a **cluster administrator**: a user who has all verbs on all resources, as in the role \`cluster-admin\`.
The [table](#calls) shows the least [built-in role](../tasks/users.md#roles) for each call, and which calls your own role can grant. They apply to all namespaces.
A user who lacks that permission, but has the one in the last column in a namespace, gets the call's form for that namespace.

\`\`\`yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: backup-operator }
rules:
  - apiGroups: [admin.skein.local]
    resources: [calls]
    resourceNames: [snapshot-list, snapshot-take, volume-backup-list, volume-backup]
    verbs: [get, create]
  - apiGroups: ["", skein.local] # for the dashboard
    resources: [persistentvolumes, persistentvolumeclaims, volumes]
    verbs: [list, watch]
\`\`\`

> **Warning:** In the dashboard only, a role can also grant tokens and restores. \`token-create\` gives full control of the cluster, because a new
> server gets its keys. A restore can move data to another namespace. Receivers and issuers make a node connect to an address of the user's choice.

## Audit log and history

By default, \`skein audit\` shows the start and the end of each \`create\`, with its caller. Root is \`skein:root\`; its changes are recorded whatever the audit
policy says, and on an edge node in the agent's log. The annotations \`admin.skein.local/request\` and \`admin.skein.local/node\` have the arguments (the first
2,048 characters) and the target. Credentials and responses are never logged.

\`skein log\` shows each change under its caller's name. Calls that alter nothing, such as a backup, and calls without quorum are only in the audit log.

## Uploads

\`skein upgrade\` and \`skein images add\` send local files to one node in compressed chunks, and the node verifies their SHA-256. The command waits for a
broken connection for 10 minutes. If you repeat it with the same node, the upload continues. An upload must leave 512 MiB free in the data directory.
The node deletes the file after use, or after 24 hours without progress. Only \`upload-begin\` is audited. Bandwidth limits do not apply.

## Requests

\`\`\`sh
echo '{}' | kubectl create --raw '/apis/admin.skein.local/v1/calls/time-show?node=shop-2' -f -
\`\`\`

Every call is a POST of at most 1 MiB. A user can have 32 calls in progress on a node. The response is lines of JSON, each with one of these fields:

| Field | Meaning |
| --- | --- |
| \`result\`, \`item\` | The response, or one item of a stream |
| \`bytes\` | This number of raw bytes follows the line |
| none | A heartbeat |
| \`isDone\`, \`error\` | The last line. Without it, the outcome is unknown |

The fields of each call are internal. Scripts should use \`skein\` with \`--output json\`.`

function permissionOf({ resource, subresource, readSubresource }: NamespacePart): string {
  if (subresource) return `create ${resource}/${subresource}`
  return readSubresource ? `get ${resource}/${readSubresource}` : `list ${resource}`
}

function rowOf({ name, policy }: DeclaredCall): string[] {
  const { isRead, delegable, isDelegableOnlyInDashboard, namespacePart: part } = policy
  const verbs = isRead === always ? ['get'] : isRead ? ['get', 'create'] : ['create']
  const grant = !delegable ? 'No' : isDelegableOnlyInDashboard ? 'In the dashboard' : 'Yes'
  const roles = [...new Set(verbs.map((verb) => code(roleFor(policy, verb === 'get'))))].join(', ')
  const inNamespace = part ? code(permissionOf(part)) : ''
  return [code(name), verbs.map(code).join(', '), roles, grant, delegable?.map(code).join(', ') ?? '', inNamespace]
}

export async function adminApiPage(): Promise<string[]> {
  const head = ['Call', 'Verbs', 'Built-in role', 'A role can grant it', 'With the fields', 'For one namespace']
  return [introduction, '## Calls', table(head, (await declaredCalls()).map(rowOf))]
}
