/** Who may make an admin call, and what is recorded of it. The default is the strictest: a change that needs a cluster administrator. */
export interface CallPolicy {
  isRead?(request: never): boolean
  skipsHistory?: boolean
  /** The fields with which RBAC can grant the call. */
  delegable?: readonly string[]
  isDelegableOnlyInDashboard?: boolean
  logged?(request: never): object
  namespacePart?: NamespacePart
}

/** The part of a response for a user who may list a resource in one namespace. */
export interface NamespacePart {
  /** Such as `/apis/apps/v1`. */
  groupPath: string
  resource: string
  select(response: never, namespace: string): unknown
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
