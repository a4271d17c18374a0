/** The only admin calls that the dashboard can make. A test compares this list with the calls' declarations. */
import type { Access } from './protocol.ts'

export const adminGroup = 'admin.skein.local'

export interface CallRule {
  /** The RBAC verb. A call with `settings` reads when its request is empty, and changes them otherwise. */
  verb: 'get' | 'create' | 'settings'
  /** The permitted fields of the request. They are written to the audit log. */
  fields?: readonly string[]
  /** More permitted fields, which are never logged. */
  secretFields?: readonly string[]
}

export const adminCalls = {
  'node-list': { verb: 'get' },
  'node-data': { verb: 'get', fields: ['name'] },
  'node-removal-warnings': { verb: 'get', fields: ['name'] },
  'node-drain-remove': { verb: 'create', fields: ['name', 'force', 'timeoutMs'] },
  'token-list': { verb: 'get' },
  'token-create': { verb: 'create', fields: ['ttlMs', 'uses'] },
  'token-create-edge': { verb: 'create', fields: ['ttlMs', 'uses'] },
  'token-revoke': { verb: 'create', fields: ['id'] },
  'connect-list': { verb: 'get' },
  'snapshot-list': { verb: 'get' },
  'snapshot-take': { verb: 'create' },
  'snapshot-check': { verb: 'create' },
  'snapshot-schedule': { verb: 'settings', fields: ['every', 'keep'] },
  'volume-backup-schedule': { verb: 'settings', fields: ['enabled'] },
  'volume-backup-list': { verb: 'get', fields: ['claim'] },
  'volume-backup': { verb: 'create', fields: ['claim'] },
  'volume-restore': { verb: 'create', fields: ['claim', 'to', 'id'] },
  'volumes-undelete': { verb: 'create', fields: ['volume', 'node', 'pvc'] },
  'volumes-purge': { verb: 'create', fields: ['volume', 'node'] },
  'volumes-promote': { verb: 'create', fields: ['volume', 'to', 'digest'] },
  'storage-format-status': { verb: 'get' },
  'pool-list': { verb: 'get' },
  'pool-add': { verb: 'create', fields: ['name', 'addresses'] },
  'pool-remove': { verb: 'create', fields: ['name', 'force'] },
  'ingress-list': { verb: 'get' },
  'dns-list': { verb: 'get' },
  'certificate-list': { verb: 'get' },
  'certificate-trust': { verb: 'get' },
  'certificate-add-issuer': {
    verb: 'create',
    fields: ['name', 'domains', 'email', 'agreesToTerms'],
    secretFields: ['server', 'caPem'],
  },
  'certificate-remove-issuer': { verb: 'create', fields: ['name'] },
  'notify-list': { verb: 'get' },
  'notify-add': { verb: 'create', fields: ['name'], secretFields: ['settings'] },
  'notify-test': { verb: 'create', fields: ['name'] },
  'notify-remove': { verb: 'create', fields: ['name'] },
  'warning-acknowledge': { verb: 'create', fields: ['code', 'subject', 'node'] },
  'warning-unacknowledge': { verb: 'create', fields: ['code', 'subject', 'node'] },
} satisfies Record<string, CallRule>

export type CallName = keyof typeof adminCalls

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
