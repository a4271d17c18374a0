/** Who may make an admin call, and what is recorded of it. The default is the strictest: a change that needs a cluster administrator. */
export interface CallPolicy {
  isRead?(request: never): boolean
  skipsHistory?: boolean
  /** The fields with which RBAC can grant the call. */
  delegable?: readonly string[]
  isDelegableOnlyInDashboard?: boolean
  /** The role `skein:operator` has it. The role `skein:viewer` has every delegable call that reads. */
  isForOperators?: boolean
  logged?(request: never): object
  namespacePart?: NamespacePart
}

/** The form of a call for the users of one namespace, who need the permission to list a resource there. */
export interface NamespacePart {
  /** Such as `/apis/apps/v1`. */
  groupPath: string
  resource: string
  /** For a change: the user needs `create` on this subresource of the object instead. */
  subresource?: string
  /** For a read: the user needs `get` on this subresource of all objects instead. */
  readSubresource?: string
  /** The field that names an object as `NAMESPACE/NAME`. */
  objectField?: string
  /** The other fields that these users may send, besides `namespace`. */
  fields?: readonly string[]
  /** Without it, the handler gets the field `namespace`, and must reveal and change nothing outside that namespace. */
  select?(response: never, namespace: string): unknown
}

export const withPods: NamespacePart = { groupPath: '/api/v1', resource: 'pods' }
export const withPvcs: NamespacePart = { groupPath: '/api/v1', resource: 'persistentvolumeclaims' }

/** The least of the built-in roles that allows the call in the whole cluster. */
export function roleFor(policy: CallPolicy, isRead: boolean): 'viewer' | 'operator' | 'cluster-admin' {
  if (!policy.delegable || policy.isDelegableOnlyInDashboard) return 'cluster-admin'
  return isRead ? 'viewer' : policy.isForOperators ? 'operator' : 'cluster-admin'
}

export interface Assessment {
  isRead: boolean
  isInHistory: boolean
  delegation: 'anywhere' | 'dashboard' | 'none'
  /** The call and its loggable arguments, such as `user-revoke {"name":"ann"}`. */
  text: string
  /** Some arguments are not in `text`, and an error message might quote them. */
  hasSecrets: boolean
}

/** Refused requests are audited too, so any user can write this much to the log. */
export const maxLoggedLength = 2048

/**
 * @param given the fields that the caller sent. A newer target node may understand more of them than this node.
 * @param request the fields that this node understands, or undefined if they are invalid
 */
export function assess(name: string, policy: CallPolicy, given: object, request: object | undefined): Assessment {
  const keys = Object.entries(given).flatMap(([key, value]) => (value === null || value === undefined ? [] : [key]))
  const isUnderstood = request !== undefined && keys.every((key) => Object.hasOwn(request, key))
  const isRead = policy.isRead === always || (isUnderstood && policy.isRead?.(request as never) === true)
  const plain = Object.entries(request ?? {}).filter(([, value]) => ['number', 'boolean'].includes(typeof value))
  const logged = { ...(request && policy.logged?.(request as never)), ...Object.fromEntries(plain) }
  const text = `${name} ${JSON.stringify(logged)}`
  const isLong = text.length > maxLoggedLength
  // A long argument must not hide the next one from the audit log.
  const isDelegable = !isLong && policy.delegable !== undefined && keys.every((key) => policy.delegable!.includes(key))
  return {
    isRead,
    isInHistory: !isRead && !policy.skipsHistory,
    delegation: !isDelegable ? 'none' : policy.isDelegableOnlyInDashboard ? 'dashboard' : 'anywhere',
    text: isLong ? `${text.slice(0, maxLoggedLength)}...` : text,
    hasSecrets: keys.some((key) => !Object.hasOwn(logged, key)),
  }
}

/** Conditions for `reads`. */
export const always = (): boolean => true
export const isEmpty = (request: object): boolean => Object.keys(request).length === 0
