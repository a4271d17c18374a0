/** Serves `skein volumes restore`: finds the node for each volume, and has the work done there. */
import { ignoreNotFound } from '../../../../../api/object/api-error.ts'
import { siteOf } from '../../../../../api/object/site.ts'
import { nodes as nodeResource } from '../../../../../api/schema/generated/resources.ts'
import { UnknownPurposeError } from '../../../../../mesh/tunnel/refusal.ts'
import { AdminRefusal } from '../../../../framework/admin-rpc.ts'
import type { LocalVolume } from '../shared/volume.ts'
import type { Engine } from './engine.ts'
import { isRepositoryPath, splitKeyId } from './model/backup.ts'
import { agentOf, chooseNode, type NodeFacts } from './model/placement.ts'
import type { ReplacePlan, RestoreRequest, Update } from './model/rpc.ts'
import { settingsSchema } from './model/settings.ts'
import { nodeFacts } from './node-facts.ts'
import { type PlacedRestore, restoreJob } from './peer-rpc.ts'
import { assertClaim, volumeOf } from './requests.ts'

export async function* restore(engine: Engine, request: RestoreRequest, signal: AbortSignal): AsyncGenerator<Update> {
  const { context, restores, passwords } = engine
  const { claim, to } = request
  const nodes = await nodeFacts(context)
  assertValid(request, nodes)
  const included = claim ? [] : context.volumes().filter(({ isExcluded }) => !isExcluded)
  const claims = claim ? [claim] : included.filter((volume) => restores.isLost(volume)).map((volume) => volume.claim)
  for (const one of claims) {
    signal.throwIfAborted()
    const volume = to ? undefined : volumeOf(context, one, 'restore its backup into a new PVC with --to')
    try {
      const name = await placeOf(engine, nodes, { ...request, claim: one }, volume)
      const placed = { ...request, claim: one, node: name }
      const agent = agentOf(nodes, nodes.find((node) => node.name === name)!)
      if (!agent || agent.name === context.nodeName) yield* restoreHere(engine, placed, signal)
      else {
        const job = { ...placed, passwords: Object.fromEntries(passwords.recovered) }
        yield* restoreJob.ask(context.peers.tunnels, agent.key, job, signal)
      }
    } catch (error) {
      const problem = error instanceof UnknownPurposeError ? notServing : (error as Error).message
      yield { outcome: { claim: to ? `${one.split('/')[0]}/${to}` : one, problem } }
    }
  }
  for (const { claim, node } of included) {
    if (context.isAwaited(node) || nodes.some(({ name, isReady }) => name === node && !isReady))
      yield { outcome: { claim, problem: absent(node) } }
  }
}

export async function planReplace(engine: Engine, request: RestoreRequest & { claim: string }): Promise<ReplacePlan> {
  const volume = volumeOf(engine.context, request.claim, 'restore its backup into a new PVC with --to')
  const lost = engine.restores.isLost(volume) ? volume : undefined
  const { id, time, sizeBytes, destination } = await engine.restores.choose(request.claim, request, lost)
  return { id, time, sizeBytes, destination, node: volume.node }
}

/** Restores onto this node, or onto an edge node. */
export function restoreHere(engine: Engine, request: PlacedRestore, signal: AbortSignal): AsyncGenerator<Update> {
  const { context, restores } = engine
  const { claim, to, node, passwords = {} } = request
  engine.passwords.add(passwords)
  const order = { ...request, signal }
  const job = to ? restores.intoNewClaim(claim, to, order) : restores.inPlace(volumeOf(context, claim), order)
  return restores.jobs.follow(node, job)
}

const notServing =
  "the volume's node is still starting, or its volume backups have failed to start: try again later, or choose another node with --node"

const absent = (node: string): string =>
  `${node} does not respond, and may have newer data: start it and let it join, or give it up with skein node remove ${node} --drain --force`

function assertValid({ claim, to, rate, node, replaces }: RestoreRequest, nodes: readonly NodeFacts[]): void {
  const [invalid] = settingsSchema.inspect({ rate: rate ?? 'none' }).problems
  if (invalid) throw new AdminRefusal(`--rate: ${invalid.message}`)
  assertClaim(claim)
  if (to !== undefined && !isRepositoryPath(to, 1))
    throw new AdminRefusal("the new PVC's name must consist of lower-case letters, digits, '-' and '.'")
  if (replaces && (to !== undefined || claim === undefined))
    throw new AdminRefusal('--replace needs a PVC, and no --to')
  if (node !== undefined && !nodes.some(({ name }) => name === node))
    throw new AdminRefusal(`--node: ${node} is not a member of the cluster; see skein node list`)
}

/** @param volume if the restore is in place */
async function placeOf(
  { context, restores }: Engine,
  nodes: readonly NodeFacts[],
  request: RestoreRequest & { claim: string },
  volume: LocalVolume | undefined,
): Promise<string> {
  const { client, nodeName, volumes } = context
  const own = nodes.find(({ name }) => name === volume?.node)
  if (volume && (own ? !own.isReady : context.isAwaited(volume.node))) throw new Error(absent(volume.node))
  if (own && (request.node ?? own.name) !== own.name)
    throw new Error(
      `the volume is on ${own.name}, which is a member: leave out --node, or restore into a new PVC with --to`,
    )
  const given = own?.name ?? request.node
  if (given !== undefined) return given
  const { repository, origin } = await restores.choose(request.claim, request, volume)
  const node =
    (volume ?? volumes().find((one) => one.repository === splitKeyId(repository).volume))?.node ?? origin?.node
  const object = node ? await client.resource(nodeResource).get(node).catch(ignoreNotFound) : undefined
  return chooseNode(nodes, nodeName, { node, site: siteOf(object) ?? origin?.site })
}
