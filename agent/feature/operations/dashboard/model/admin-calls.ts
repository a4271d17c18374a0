import type { Access } from './protocol.ts'

export const adminGroup = 'admin.skein.local'

/** See docs/reference/admin-api.md. */
export type CallName = string

export const callAccess = (verb: 'get' | 'create', name: CallName): Access => ({
  verb,
  group: adminGroup,
  resource: 'calls',
  name,
})

/** The permission for one namespace's part of `ingress-list` and `certificate-list`. */
export const ingressAccess = (namespace: string): Access => ({
  verb: 'list',
  group: 'networking.k8s.io',
  resource: 'ingresses',
  namespace,
})

/** A line of the response. The last has `isDone` or `error`. An empty object keeps the connection open. */
export interface CallLine {
  item?: unknown
  result?: unknown
  isDone?: true
  error?: { code: number; message: string }
}
