import type { Role, RoleBinding } from '../schema/generated/types/rbac-v1.ts'
import type { PolicyRule } from './authorizer.ts'

/**
 * Upstream's bootstrap roles and bindings (plugin/pkg/auth/authorizer/rbac/bootstrappolicy), as text: a role's name,
 * its aggregation label or `-`, then one rule a line: `verbs | groups | resources | names`, or `verbs | paths`.
 * `core` is the core group. The roles of upstream's controllers are left out: Skein's run in process.
 */
const read = 'get,list,watch'
const write = 'create,delete,deletecollection,patch,update'
const all = `${write},${read}`

const coreWorkloads = 'pods,replicationcontrollers,replicationcontrollers/scale'
const appsWorkloads =
  'daemonsets,deployments,deployments/rollback,deployments/scale,replicasets,replicasets/scale,statefulsets,statefulsets/scale'
/** Without endpoints, through which one reaches other namespaces' pods (CVE-2021-25740). */
const coreConfig = 'configmaps,events,persistentvolumeclaims,serviceaccounts,services,services/proxy'
const statuses =
  'bindings,events,limitranges,namespaces/status,pods/log,pods/status,replicationcontrollers/status,resourcequotas,resourcequotas/status'

/**
 * Nothing that may hold a credential: no Secret, user's ConfigMap, log, HelmChart, SiteStack or Upgrade. The rule for calls needs no
 * names, because a call that is not declared as delegable needs a cluster administrator in addition.
 */
const fleetViewer = `get | admin.skein.local | calls
  ${read} | core | endpoints,events,limitranges,namespaces,nodes,persistentvolumeclaims,persistentvolumes,pods,replicationcontrollers,resourcequotas,services
  ${read} | core | configmaps | skein-bandwidth
  ${read} | apps | daemonsets,deployments,replicasets,statefulsets
  ${read} | autoscaling | horizontalpodautoscalers
  ${read} | batch | cronjobs,jobs
  ${read} | discovery.k8s.io | endpointslices
  ${read} | events.k8s.io | events
  ${read} | metrics.k8s.io | nodes,pods
  ${read} | networking.k8s.io | ingresses,networkpolicies
  ${read} | policy | poddisruptionbudgets
  ${read} | skein.local | sitedeployments,sites,volumes
  ${read} | storage.k8s.io | storageclasses`
/** The calls that are declared with `forOperators`. A test compares the two lists. */
const operatorCalls =
  'node-restart,notify-test,snapshot-check,snapshot-take,volume-backup,volume-backup-verify,volumes-promote,warning-acknowledge,warning-unacknowledge'

const table = `
cluster-admin -
  * | * | *
  * | *
system:discovery -
  get | /api,/api/*,/apis,/apis/*,/healthz,/livez,/openapi,/openapi/*,/readyz,/version,/version/
system:public-info-viewer -
  get | /healthz,/livez,/readyz,/version,/version/
system:monitoring -
  get | /flagz,/healthz,/healthz/*,/livez,/livez/*,/metrics,/metrics/slis,/readyz,/readyz/*,/statusz
  get | core | nodes/metrics
system:basic-user -
  create | authorization.k8s.io | selfsubjectaccessreviews,selfsubjectrulesreviews
  create | authentication.k8s.io | selfsubjectreviews
system:service-account-issuer-discovery -
  get | /.well-known/openid-configuration,/.well-known/openid-configuration/,/openid/v1/jwks,/openid/v1/jwks/
system:aggregate-to-view view
  ${read} | core | configmaps,endpoints,persistentvolumeclaims,persistentvolumeclaims/status,pods,replicationcontrollers,replicationcontrollers/scale,serviceaccounts,services,services/status
  ${read} | core | ${statuses}
  ${read} | core | namespaces
  ${read} | discovery.k8s.io | endpointslices
  ${read} | apps | controllerrevisions,daemonsets,daemonsets/status,deployments,deployments/scale,deployments/status,replicasets,replicasets/scale,replicasets/status,statefulsets,statefulsets/scale,statefulsets/status
  ${read} | autoscaling | horizontalpodautoscalers,horizontalpodautoscalers/status
  ${read} | batch | cronjobs,cronjobs/status,jobs,jobs/status
  ${read} | policy | poddisruptionbudgets,poddisruptionbudgets/status
  ${read} | events.k8s.io | events
  ${read} | networking.k8s.io | ingresses,ingresses/status,networkpolicies
  ${read} | extensions | daemonsets,daemonsets/status,deployments,deployments/scale,deployments/status,ingresses,ingresses/status,networkpolicies,replicasets,replicasets/scale,replicasets/status,replicationcontrollers/scale
  ${read} | resource.k8s.io | resourceclaims,resourceclaims/status,resourceclaimtemplates
system:aggregate-to-edit edit
  ${read} | core | pods/attach,pods/exec,pods/portforward,pods/proxy,secrets,services/proxy
  impersonate | core | serviceaccounts
  ${write} | core | ${coreWorkloads},pods/attach,pods/exec,pods/portforward,pods/proxy
  create | core | pods/eviction
  ${write} | core | ${coreConfig},secrets
  create | core | serviceaccounts/token
  ${write} | apps | ${appsWorkloads}
  ${write} | autoscaling | horizontalpodautoscalers
  ${write} | batch | cronjobs,jobs
  ${write} | policy | poddisruptionbudgets
  ${write} | events.k8s.io | events
  ${write} | networking.k8s.io | ingresses,networkpolicies
  ${write} | extensions | daemonsets,deployments,deployments/rollback,deployments/scale,ingresses,networkpolicies,replicasets,replicasets/scale,replicationcontrollers/scale
  ${write} | resource.k8s.io | resourceclaims,resourceclaimtemplates
  create,delete,deletecollection,get,list,patch,update,watch | coordination.k8s.io | leases
system:aggregate-to-admin admin
  create | authorization.k8s.io | localsubjectaccessreviews
  ${all} | rbac.authorization.k8s.io | rolebindings,roles
system:aggregated-metrics-reader view
  ${read} | metrics.k8s.io | pods,nodes
skein:aggregate-to-view view
  ${read} | skein.local | sitedeployments,sitedeployments/status
skein:aggregate-to-edit edit
  ${write} | skein.local | sitedeployments
  create | core | persistentvolumeclaims/backup
skein:viewer -
  ${fleetViewer}
skein:operator -
  ${fleetViewer}
  create | admin.skein.local | calls | ${operatorCalls}
  cordon | core | nodes
  create | core | pods/eviction
  restart | apps | daemonsets,deployments,statefulsets
skein:basic-user -
  get | admin.skein.local | calls | node-name
skein:site-viewer -
  ${read} | skein.local | sites
skein:history -
  ${read} | history.skein.local | operations
  get,list | history.skein.local | conflicts
  create | history.skein.local | comparisons,explanations,reversals,resolutions
skein:usage -
  get | usage.skein.local | nodeusages,namespaceusages
skein:volume-reports -
  create | storage.skein.local | volumereports
system:auth-delegator -
  create | authentication.k8s.io | tokenreviews
  create | authorization.k8s.io | subjectaccessreviews
system:node -
  create | authentication.k8s.io | tokenreviews
  create | authorization.k8s.io | localsubjectaccessreviews,subjectaccessreviews
  ${read} | core | configmaps,pods,secrets,services
  create,get,list,watch,patch,update | core | nodes
  patch,update | core | nodes/status,pods/status
  create,patch,update | core,events.k8s.io | events
  create,delete | core | pods
  create | core | pods/eviction,serviceaccounts/token
  get | core | endpoints,persistentvolumeclaims,persistentvolumes,serviceaccounts
  get,patch,update | core | persistentvolumeclaims/status
  create,get,list,watch | certificates.k8s.io | certificatesigningrequests
  create,delete,get,patch,update | coordination.k8s.io | leases
  create,delete,get,patch,update | storage.k8s.io | csinodes
  get | storage.k8s.io | volumeattachments
  ${read} | storage.k8s.io | csidrivers
  ${read} | node.k8s.io | runtimeclasses
  get | resource.k8s.io | resourceclaims
  deletecollection | resource.k8s.io | resourceslices
  ${read} | certificates.k8s.io | clustertrustbundles
  create,get,list,watch | certificates.k8s.io | podcertificaterequests
system:node-problem-detector -
  get | core | nodes
  patch | core | nodes/status
  create,patch,update | core,events.k8s.io | events
system:node-proxier -
  list,watch | core | endpoints,services
  ${read} | core | nodes
  create,patch,update | core,events.k8s.io | events
  list,watch | discovery.k8s.io | endpointslices
  list,watch | networking.k8s.io | servicecidrs
system:node-bootstrapper -
  create,get,list,watch | certificates.k8s.io | certificatesigningrequests
system:kube-dns -
  list,watch | core | endpoints,services
system:persistent-volume-provisioner -
  create,delete,get,list,watch | core | persistentvolumes
  get,list,update,watch | core | persistentvolumeclaims
  ${read} | storage.k8s.io | storageclasses
  watch | core | events
  create,patch,update | core,events.k8s.io | events
system:kube-scheduler -
  create,patch,update | core,events.k8s.io | events
  create | coordination.k8s.io | leases
  get,list,update,watch | coordination.k8s.io | leases | kube-scheduler
  ${all} | coordination.k8s.io | leasecandidates
  ${read} | core | nodes
  delete,get,list,watch | core | pods
  create | core | bindings,pods/binding
  patch,update | core | pods/status
  ${read} | core | replicationcontrollers,services
  ${read} | apps,extensions | replicasets
  ${read} | apps | statefulsets
  ${read} | policy | poddisruptionbudgets
  ${read} | core | persistentvolumeclaims,persistentvolumes,namespaces
  create | authentication.k8s.io | tokenreviews
  create | authorization.k8s.io | subjectaccessreviews
  ${read} | storage.k8s.io | csidrivers,csinodes,csistoragecapacities,volumeattachments
  ${read} | resource.k8s.io | deviceclasses,devicetaintrules,resourceslices
  get,list,patch,update,watch | resource.k8s.io | resourceclaims,resourceclaims/status
  create,delete | resource.k8s.io | resourceclaims
  patch,update | resource.k8s.io | resourceclaims/binding
  update | core | pods/finalizers
system:volume-scheduler -
  get,list,patch,update,watch | core | persistentvolumeclaims,persistentvolumes
  ${read} | storage.k8s.io | storageclasses
system:kube-controller-manager -
  create,patch,update | core,events.k8s.io | events
  create | coordination.k8s.io | leases
  get,update | coordination.k8s.io | leases | kube-controller-manager
  create | core | secrets,serviceaccounts,serviceaccounts/token
  delete | core | secrets
  get | core | configmaps,namespaces,secrets,serviceaccounts
  update | core | secrets,serviceaccounts
  create | authentication.k8s.io | tokenreviews
  create | authorization.k8s.io | subjectaccessreviews
  list,watch | * | *
system:cluster-trust-bundle-discovery -
  ${read} | certificates.k8s.io | clustertrustbundles
system:kube-aggregator -
  ${read} | core | endpoints,services
system:heapster -
  ${read} | core | events,namespaces,nodes,pods
  ${read} | extensions | deployments
system:kubelet-api-admin -
  ${read},proxy | core | nodes
  * | core | nodes/configz,nodes/healthz,nodes/log,nodes/metrics,nodes/pods,nodes/proxy,nodes/stats
system:certificates.k8s.io:certificatesigningrequests:nodeclient -
  create | certificates.k8s.io | certificatesigningrequests/nodeclient
system:certificates.k8s.io:certificatesigningrequests:selfnodeclient -
  create | certificates.k8s.io | certificatesigningrequests/selfnodeclient
system:certificates.k8s.io:kube-apiserver-client-approver -
  approve | certificates.k8s.io | signers | kubernetes.io/kube-apiserver-client
system:certificates.k8s.io:kube-apiserver-client-kubelet-approver -
  approve | certificates.k8s.io | signers | kubernetes.io/kube-apiserver-client-kubelet
system:certificates.k8s.io:kubelet-serving-approver -
  approve | certificates.k8s.io | signers | kubernetes.io/kubelet-serving
system:certificates.k8s.io:legacy-unknown-approver -
  approve | certificates.k8s.io | signers | kubernetes.io/legacy-unknown
`

/** Made of other roles, chosen by label. */
const aggregated = ['admin', 'edit', 'view']

/** ClusterRoleBindings: role, then its subjects. */
const bindings: [name: string, role: string, subjects: string[]][] = [
  ['cluster-admin', 'cluster-admin', ['Group system:masters']],
  ['system:monitoring', 'system:monitoring', ['Group system:monitoring']],
  ['system:discovery', 'system:discovery', ['Group system:authenticated']],
  ['system:basic-user', 'system:basic-user', ['Group system:authenticated']],
  [
    'system:public-info-viewer',
    'system:public-info-viewer',
    ['Group system:authenticated', 'Group system:unauthenticated'],
  ],
  ['skein:basic-user', 'skein:basic-user', ['Group system:authenticated']],
  // It gives nothing by itself: each object is shown and changed by the rights of who asks.
  ['skein:usage', 'skein:usage', ['Group system:authenticated']],
  ['skein:history', 'skein:history', ['Group system:authenticated']],
  // A report also needs the permission to list the PVCs.
  ['skein:volume-reports', 'skein:volume-reports', ['Group system:authenticated']],
  ['system:node-proxier', 'system:node-proxier', ['User system:kube-proxy']],
  ['system:kube-scheduler', 'system:kube-scheduler', ['User system:kube-scheduler']],
  ['system:volume-scheduler', 'system:volume-scheduler', ['User system:kube-scheduler']],
  ['system:kube-controller-manager', 'system:kube-controller-manager', ['User system:kube-controller-manager']],
  ['system:node', 'system:node', []],
  ['system:cluster-trust-bundle-discovery', 'system:cluster-trust-bundle-discovery', ['Group system:serviceaccounts']],
  [
    'system:service-account-issuer-discovery',
    'system:service-account-issuer-discovery',
    ['Group system:serviceaccounts'],
  ],
]

interface BootstrapObject {
  apiVersion: string
  kind: 'ClusterRole' | 'ClusterRoleBinding'
  metadata: { name: string; labels: Record<string, string>; annotations: Record<string, string> }
  [field: string]: unknown
}

const apiVersion = 'rbac.authorization.k8s.io/v1'
const labels = { 'kubernetes.io/bootstrapping': 'rbac-defaults' }
const annotations = { 'rbac.authorization.kubernetes.io/autoupdate': 'true' }
const aggregationLabel = (to: string) => `rbac.authorization.k8s.io/aggregate-to-${to}`

export function bootstrapRoles(): BootstrapObject[] {
  const roles: BootstrapObject[] = []
  for (const line of table.trim().split('\n')) {
    if (line.startsWith('  ')) (roles.at(-1)!.rules as PolicyRule[]).push(parseRule(line.trim()))
    else roles.push(role(...(line.split(' ') as [string, string])))
  }
  for (const name of aggregated) roles.push(aggregatedRole(name))
  return roles
}

function role(name: string, aggregateTo: string): BootstrapObject {
  const own = aggregateTo === '-' ? labels : { ...labels, [aggregationLabel(aggregateTo)]: 'true' }
  return { apiVersion, kind: 'ClusterRole', metadata: { name, labels: own, annotations }, rules: [] }
}

/** admin gathers the role edit, edit gathers view, each by its label. */
function aggregatedRole(name: string): BootstrapObject {
  const next: Record<string, string> = { edit: 'admin', view: 'edit' }
  const own = next[name] ? { ...labels, [aggregationLabel(next[name])]: 'true' } : labels
  const selector = { matchLabels: { [aggregationLabel(name)]: 'true' } }
  return {
    apiVersion,
    kind: 'ClusterRole',
    metadata: { name, labels: own, annotations },
    aggregationRule: { clusterRoleSelectors: [selector] },
    rules: [],
  }
}

function parseRule(text: string): PolicyRule {
  const [verbs, second, third, names] = text.split(' | ').map((part) => part.split(',')) as string[][]
  if (!third) return { verbs: verbs!, nonResourceURLs: second! }
  const apiGroups = second!.map((group) => (group === 'core' ? '' : group))
  const rule: PolicyRule = { verbs: verbs!, apiGroups, resources: third }
  return names ? { ...rule, resourceNames: names } : rule
}

export function bootstrapBindings(): BootstrapObject[] {
  return bindings.map(([name, roleName, subjects]) => ({
    apiVersion,
    kind: 'ClusterRoleBinding',
    metadata: { name, labels, annotations },
    roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: roleName },
    subjects: subjects.map((subject) => {
      const [kind, subjectName] = subject.split(' ')
      return { apiGroup: 'rbac.authorization.k8s.io', kind, name: subjectName }
    }),
  }))
}

/**
 * Servers of extensions read whom to believe; who installs one binds its account to this role.
 * Upstream: namespace_policy.go, without the roles of upstream's own programs.
 */
export function authenticationReader(): { role: Role; binding: RoleBinding } {
  const name = 'extension-apiserver-authentication-reader'
  const of = { namespace: 'kube-system', labels, annotations }
  const verbs = ['get', 'list', 'watch']
  const resourceNames = ['extension-apiserver-authentication']
  const apiGroup = 'rbac.authorization.k8s.io'
  const users = ['system:kube-controller-manager', 'system:kube-scheduler']
  return {
    role: { metadata: { ...of, name }, rules: [{ apiGroups: [''], resources: ['configmaps'], resourceNames, verbs }] },
    binding: {
      metadata: { ...of, name: `system::${name}` },
      roleRef: { apiGroup, kind: 'Role', name },
      subjects: users.map((user) => ({ apiGroup, kind: 'User', name: user })),
    },
  }
}
