import type { Client } from '../../../../api/client/client.ts'
import { ignoreNotFound } from '../../../../api/object/api-error.ts'
import { nodes, persistentvolumes } from '../../../../api/schema/generated/resources.ts'
import {
  type drainAndRemoveCall,
  listAwaitedCall,
  listNodesCall,
  nodeDataCall,
  removeNodeCall,
  votersCall,
} from '../../../cluster/rpc.ts'
import { AdminRefusal, type RequestOf } from '../../../framework/admin-rpc.ts'
import type { RunningNode } from '../../../framework/feature.ts'
import { verifySuccessorsCall } from '../../data/volumes/index.ts'
import { evictPods, immovableOn } from './drain.ts'
import { bindMountWarnings } from './shared/leaving.ts'

interface Sources {
  client: Client
  admin: RunningNode['admin']
  signal: AbortSignal
  /** The pause between two attempts. */
  roundMs?: number
}

type Request = RequestOf<typeof drainAndRemoveCall>

const handOverMs = 60_000

function listText(phrases: string[]): string {
  return `${phrases.slice(0, 5).join(', ')}${phrases.length > 5 ? `, and ${phrases.length - 5} more` : ''}`
}

/** Drains a node, ends its membership and deletes its Node object. Yields progress. Can be repeated after any failure. */
export async function* drainAndRemove(sources: Sources, request: Request): AsyncGenerator<string> {
  const { client, admin, signal } = sources
  const { name, force } = request
  const listed = [...((await admin.call(listNodesCall)) ?? []), ...((await admin.call(listAwaitedCall)) ?? [])]
  const member = listed.find((node) => node.name === name)
  if (member?.state === 'this node') {
    throw new AdminRefusal(`${name} is this node: run skein node remove on another node, then skein uninstall here`)
  }
  const node = await client.resource(nodes).get(name).catch(ignoreNotFound)
  if (!member && !node) throw new AdminRefusal(`no node is named ${name}: skein node list shows them`)
  const immovable = force ? [] : await immovableOn(client, name)
  if (immovable.length > 0) {
    throw new AdminRefusal(
      `nothing was changed, because ${name} has ${listText(immovable)}. Move or delete them first (skein volumes convert makes a volume movable); --force gives them up`,
    )
  }
  if (!force) yield* bindMountWarnings(name, (await client.resource(persistentvolumes).list()).items)
  if (node) yield* drain(sources, request)
  signal.throwIfAborted()
  if (member) {
    yield* (await admin.call(removeNodeCall, { name, force }))?.warnings ?? []
    await voteHandedOver(sources, member.key)
  }
  await client.resource(nodes).delete(name).catch(ignoreNotFound)
}

async function* drain(
  { client, admin, signal, roundMs = 2000 }: Sources,
  { name, force, timeoutMs }: Request,
): AsyncGenerator<string> {
  // Before the cordon, which already moves unused volumes. Until then, this node can still replace a damaged copy.
  const unverified = async () => (force ? [] : ((await admin.call(verifySuccessorsCall, { name })) ?? []))
  const endMs = performance.now() + timeoutMs
  for (let last = '', text = listText(await unverified()); text; text = listText(await unverified())) {
    if (performance.now() >= endMs)
      throw new AdminRefusal(`nothing was changed, because ${name} is still needed for ${text}: repeat the command`)
    if (text !== last) yield `waiting for ${text}`
    last = text
    await Bun.sleep(roundMs)
    signal.throwIfAborted()
  }
  await client.resource(nodes).patch(name, { spec: { unschedulable: true } }, { type: 'merge' })
  yield `${name} is cordoned`
  let reported = ''
  for (; !signal.aborted; await Bun.sleep(roundMs)) {
    const { status } = await client.resource(nodes).get(name)
    // A node that is down confirms no eviction and hands over no volume.
    if (status?.conditions?.find(({ type }) => type === 'Ready')?.status === 'Unknown') {
      yield `${name} is unreachable, so its pods are deleted with it`
      return
    }
    const remaining = listText([
      ...(await evictPods(client, name)),
      ...((await admin.call(nodeDataCall, { name, onlyMovable: force })) ?? []),
    ])
    if (remaining === '') return
    if (performance.now() >= endMs) {
      if (force) return
      throw new AdminRefusal(
        `${name} was not removed, because it still has ${remaining}. It stays cordoned: repeat the command, or run kubectl uncordon ${name}`,
      )
    }
    if (remaining !== reported) yield `waiting for ${remaining}`
    reported = remaining
  }
}

/** A removed leader runs until it has handed over its vote, and would recreate its Node object until then. */
async function voteHandedOver({ admin, roundMs = 200 }: Sources, key: string): Promise<void> {
  const endMs = performance.now() + handOverMs
  // A voter that is no longer a member is listed by its key.
  while ((await admin.call(votersCall))?.voters.includes(key) && performance.now() < endMs) await Bun.sleep(roundMs)
}
