import { adminCall } from '../../../../framework/admin-rpc.ts'
import { type Field, field } from '../../../../framework/request-schema.ts'
import { networkMembers } from '../../../../network/dns/shared-networks.ts'
import type { Plan, Routes, TargetNode } from './plan.ts'

export interface Progress {
  /** A service, or `volume NAME`. */
  subject: string
  message: string
  /** The call is about to fail, because this image was not pulled. */
  unpulledImage?: string
}

const optionalText = field.optional(field.string)

/** A registry's host, and its entry in Docker's config.json. */
const login = field.object({
  registry: field.string,
  auth: optionalText,
  username: optionalText,
  password: optionalText,
  identitytoken: optionalText,
})

export type Login = ReturnType<typeof login>

/** The API validates the objects. */
const object = <Kind>() => field.record((value) => value) as Field<Kind>

const plan: Field<Plan> = field.object({
  namespace: field.string,
  directory: field.string,
  requiredPaths: field.optional(field.array(field.string)),
  networkMembers: field.optional(networkMembers),
  claims: field.array(object<Plan['claims'][number]>()),
  external: field.array(field.object({ kind: field.string, name: field.string, key: field.optional(field.string) })),
  services: field.array(object<Plan['services'][number]>()),
  inactive: field.array(field.string),
  routes: field.object({
    isEnabled: field.optional(field.boolean),
    objects: field.array(object<Routes['objects'][number]>()),
    imagePorts: field.array(
      field.object({ name: field.string, service: field.string, ports: field.array(field.number) }),
    ),
  }),
})

export const targetNodeCall = adminCall('compose-node', { namespace: field.string })
  .reads()
  .logs('namespace')
  .returns<TargetNode>()

export const upCall = adminCall('compose-up', {
  plan,
  logins: field.optional(field.array(login)),
  /** The user named the project, so it may come from another directory than before. */
  isNamed: field.boolean,
  removesOrphans: field.boolean,
  recreates: field.boolean,
  waitsForHealth: field.boolean,
  timeoutMs: field.number,
})
  .withoutHistory()
  .logsAs(({ plan }) => ({ namespace: plan.namespace }))
  .streams<Progress>()

export const projectObjectsCall = adminCall('compose-objects', { namespace: field.string })
  .reads()
  .logs('namespace')
  .returns<{ kind: string; name: string }[]>()

export const downCall = adminCall('compose-down', {
  namespace: field.string,
  /** Absent if the user named the project. */
  directory: field.optional(field.string),
  removesVolumes: field.boolean,
  timeoutMs: field.number,
})
  .withoutHistory()
  .logs('namespace', 'directory')
  .streams<Progress>()
