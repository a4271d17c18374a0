/** Who is a tenant, derived from RBAC at the time of each request. DESIGN.md explains the rules. */
import type { Authorizer } from '../../auth/authorizer.ts'
import type { ApiObject } from '../../object/object.ts'
import type { UserInfo } from '../../object/user.ts'
import type { AdmissionRequest } from '../../resource/admission.ts'
import type { ClusterView } from '../../resource/definition.ts'
import { clusterrolebindings, customresourcedefinitions, rolebindings } from '../../schema/generated/resources.ts'
import type { CustomResourceDefinition } from '../../schema/generated/types/apiextensions-v1.ts'
import type { OwnerReference } from '../../schema/generated/types/meta-v1.ts'
import type { RoleBinding, Subject } from '../../schema/generated/types/rbac-v1.ts'
import { templatePaths } from './pod-grants.ts'

const accountPrefix = 'system:serviceaccount:'
const systemNamespace = 'kube-system'
const everybody = ['system:authenticated', 'system:unauthenticated', 'system:anonymous']
const writeVerbs = ['create', 'update', 'patch']

/** Whoever may write one of these can act as the namespace's ServiceAccounts. */
const accountResources = [
  ...Object.keys(templatePaths),
  'pods/exec',
  'serviceaccounts/token',
  'secrets',
  'helmcharts.helm.cattle.io',
]

const homeOf = ({ name }: UserInfo): string | undefined =>
  name.startsWith(accountPrefix) ? name.split(':')[2] : undefined

const isComponent = (name: string): boolean => name.startsWith('system:') && !everybody.includes(name)

/** A user who has only what the subject is granted. Undefined for Kubernetes' own users and groups. */
function userOf({ kind, name, namespace }: Subject, bindingNamespace = ''): UserInfo | undefined {
  if (kind === 'ServiceAccount') return { name: `${accountPrefix}${namespace || bindingNamespace}:${name}`, groups: [] }
  if (kind === 'User') return isComponent(name) && !name.startsWith(accountPrefix) ? undefined : { name, groups: [] }
  const home = /^system:serviceaccounts:(.+)/.exec(name)?.[1]
  if (home !== undefined) return { name: `${accountPrefix}${home}:`, groups: [name] }
  return isComponent(name) && name !== 'system:serviceaccounts' ? undefined : { name: '', groups: [name] }
}

/** The owners that are custom resources whose pod templates admission cannot read. */
export const opaqueOwnersOf = ({ metadata }: ApiObject): OwnerReference[] =>
  (metadata.ownerReferences ?? []).filter(
    ({ apiVersion, kind }) => apiVersion.includes('.') && `${apiVersion} ${kind}` !== 'skein.local/v1 SiteDeployment',
  )

/** Resources are qualified names, such as `deployments.apps` or `pods/exec`. */
export class Tenants {
  readonly #authorizer: Authorizer
  readonly #view: ClusterView

  constructor(authorizer: Authorizer, view: ClusterView) {
    this.#authorizer = authorizer
    this.#view = view
  }

  /** Whether a tenant sends the request, as a person or through a ServiceAccount. */
  sends({ context: { user, isTrusted } }: AdmissionRequest, resource: string): boolean {
    return !isTrusted && this.#isTenant(user, resource, new Set())
  }

  /** Whether a controller writes the object for a custom resource that a tenant may have written. */
  owns({ context, object, namespace }: AdmissionRequest): boolean {
    const isController = context.isTrusted ? !context.isMerge : homeOf(context.user) !== undefined
    return isController && this.mayWriteOwner(object!, namespace)
  }

  mayWriteOwner(object: ApiObject, namespace: string): boolean {
    const owners = opaqueOwnersOf(object)
    if (owners.length === 0 || namespace === systemNamespace) return false
    const crds = this.#view.list(customresourcedefinitions) as unknown as CustomResourceDefinition[]
    const resources = crds
      .filter(({ spec }) => spec.scope === 'Namespaced')
      .filter(({ spec }) =>
        owners.some(({ apiVersion, kind }) => kind === spec.names.kind && apiVersion.startsWith(`${spec.group}/`)),
      )
      .map(({ metadata }) => metadata!.name!)
    return this.#mayAnyWrite(resources, namespace, new Set())
  }

  /** Whether a tenant can act as the namespace's ServiceAccounts. `seen` has the namespaces that were examined. */
  controls(namespace: string, seen = new Set<string>()): boolean {
    if (namespace === systemNamespace || seen.has(namespace)) return false
    return this.#mayAnyWrite(accountResources, namespace, seen.add(namespace))
  }

  mayWrite(user: UserInfo, qualified: string, namespace: string): boolean {
    const [name = '', subresource = ''] = qualified.split('/')
    const [resource = '', ...domain] = name.split('.')
    const target = { isResource: true, group: domain.join('.'), version: '', resource, subresource, name: '', path: '' }
    return writeVerbs.some((verb) => this.#authorizer.authorize({ user, verb, namespace, ...target }).allowed)
  }

  #isTenant(user: UserInfo, resource: string, seen: Set<string>): boolean {
    const home = homeOf(user)
    if (home !== undefined) return !this.mayWrite(user, resource, '') && this.controls(home, seen)
    return !isComponent(user.name) && !this.#isAdministrator(user)
  }

  /** A user who may change every Namespace could give itself any grant. */
  #isAdministrator(user: UserInfo): boolean {
    const target = { group: '', version: 'v1', resource: 'namespaces', subresource: '', namespace: '', name: '' }
    return this.#authorizer.authorize({ user, verb: 'patch', isResource: true, path: '', ...target }).allowed
  }

  #mayAnyWrite(resources: string[], namespace: string, seen: Set<string>): boolean {
    const bindings = [...this.#view.list(rolebindings, namespace), ...this.#view.list(clusterrolebindings)]
    return (bindings as unknown as RoleBinding[]).some(({ metadata, subjects = [] }) =>
      subjects.some((subject) => {
        const user = userOf(subject, metadata?.namespace)
        const isAllowed = (resource: string): boolean =>
          this.mayWrite(user!, resource, namespace) && this.#isTenant(user!, resource, seen)
        return user !== undefined && resources.some(isAllowed)
      }),
    )
  }
}
