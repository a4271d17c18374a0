/**
 * The user and groups of a container's processes. The CRI of containerd 1.7 can neither report them nor drop the groups
 * that an image gives its user, so this file reads and writes the OCI spec through containerd's own API.
 */
import type { ContainerUser, Pod } from '../../../api/schema/generated/types/core-v1.ts'
import { containerdHeaders, type RuntimeConnection } from '../runtime/connection.ts'
import { supplementalGroups } from './security-context.ts'

const call = { headers: containerdHeaders, timeoutMs: 15_000 }

interface Description {
  process: { user: { uid: number; gid: number; additionalGids?: number[] } }
}

const { rawJSON } = JSON as unknown as { rawJSON(text: string): unknown }

/** Limits may have 64 bits, and have to be written back as they were. */
const keepLarge = (_: string, value: unknown, context?: { source: string }) =>
  typeof value === 'number' && !Number.isSafeInteger(value) ? rawJSON(context!.source) : value

async function describe({ containers }: RuntimeConnection, id: string) {
  const { typeUrl, value } = (await containers.get({ id }, call)).container!.spec!
  return { typeUrl, description: JSON.parse(Buffer.from(value).toString(), keepLarge) as Description }
}

/**
 * Applies `supplementalGroupsPolicy: Strict` between creating and starting a container. It also affects exec and
 * probes.
 */
export async function dropImageGroups(connection: RuntimeConnection, pod: Pod, id: string): Promise<void> {
  if (pod.spec!.securityContext?.supplementalGroupsPolicy !== 'Strict') return
  const { typeUrl, description } = await describe(connection, id)
  const { user } = description.process
  user.additionalGids = [...new Set([user.gid, ...supplementalGroups(pod).map(Number)])]
  const spec = { typeUrl, value: Buffer.from(JSON.stringify(description)) }
  await connection.containers.update({ container: { id, spec }, updateMask: { paths: ['spec'] } }, call)
}

/**
 * Reads containers' users for the status, only for pods that configure groups, because it costs one call per container.
 */
export async function readUsers(
  connection: RuntimeConnection,
  pod: Pod,
  containers: { id: string; state: string; user?: ContainerUser }[],
): Promise<void> {
  const { supplementalGroups: groups, supplementalGroupsPolicy } = pod.spec!.securityContext ?? {}
  if (!groups && !supplementalGroupsPolicy) return
  for (const container of containers.filter(({ user, state }) => !user && state !== 'created')) {
    // A status-only field must not block the pod; the next sync retries.
    const user = (await describe(connection, container.id).catch(() => undefined))?.description.process.user
    container.user = user && { linux: { uid: user.uid, gid: user.gid, supplementalGroups: user.additionalGids } }
  }
}
