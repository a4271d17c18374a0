import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { createInformer } from '../../../../api/client/reflector.ts'
import type { LocalApi } from '../../../../api/local/local-api.ts'
import { secrets } from '../../../../api/schema/generated/resources.ts'
import type { LiveKeyring } from '../../../../mesh/identity/keys/live-keyring.ts'
import { anyRole } from '../../../../mesh/link/links.ts'
import type { Mesh } from '../../../../mesh/node/index.ts'
import type { ComponentSources } from '../../../cluster/component-options.ts'
import { nameOf } from '../../../control/object/meta.ts'
import { handle } from '../../../framework/admin-rpc.ts'
import type { Started } from '../../../framework/feature.ts'
import { Reconciler } from '../../../framework/reconciler.ts'
import type { NetworkAccess } from '../../../network/network-access.ts'
import { addPeer, enableBgp, removePeer } from './admin.ts'
import { type BgpPlan, planKey, planName, readBgpPlan } from './model/plan.ts'
import { addPeerCall, enableBgpCall, listSessionsCall, removePeerCall, type SessionList } from './rpc.ts'
import { type Session, sessionsOf, sessionWith } from './shared/sessions.ts'
import { birdPaths, configurationName } from './speaker/bird-process.ts'
import type { Speaker } from './speaker/speaker.ts'
import { daemonFailed, invalidConfiguration } from './speaker/warnings.ts'

interface Needs extends ComponentSources {
  liveKeyring: LiveKeyring
  mesh: Mesh
  localApi: LocalApi
  networkAccess: NetworkAccess
}

/** Watches the plan. The speaker is loaded when this node gets its first peer. */
export async function start(node: Needs): Promise<Started> {
  const { directory, networkAccess: access, ranges, payload } = node
  const { nodeName } = node.assignment
  const [log, client, paths] = [node.log.child('bgp'), node.localApi.client('system:skein:bgp'), birdPaths(directory)]
  const informer = createInformer(client, secrets, {
    log,
    namespace: 'kube-system',
    fieldSelector: `metadata.name=${planName}`,
  })
  await informer.synced()
  let plan: BgpPlan | undefined
  let speaker: Speaker | undefined
  let failure: string | undefined
  const wake = (): void => reconciler.wake()
  const reconciler = new Reconciler({
    async reconcile() {
      if (node.liveKeyring.current.operations.isPractice) return
      if (!plan || !(speaker || needsSpeaker(node, plan))) return
      const { Speaker } = await import('./speaker/speaker.ts')
      const alwaysEncrypts = node.options.encrypt === 'always'
      speaker ??= new Speaker({
        nodeName,
        client,
        access,
        ranges,
        paths,
        payload,
        alwaysEncrypts,
        wake,
        log,
        meshHosts: () => meshHostsOf(node),
      })
      const requeue = await speaker.apply(plan)
      failure = undefined
      return requeue
    },
    failed({ message }) {
      if (message !== failure) log.error('the BGP configuration is not applied; trying again', { error: message })
      failure = message
    },
    retry: { firstMs: 500, maxMs: 10_000 },
    delaysWakeAfterFailure: true,
    cooldownMs: (durationMs) => Math.min(durationMs, 500),
  })
  const changed = () => {
    plan = readBgpPlan(informer.get(planKey)) ?? plan
    wake()
  }
  informer.addHandler({ added: changed, updated: changed, deleted: changed })
  changed()
  const sources = { client }
  return {
    runnables: [{ runsOn: 'every-node', reconciler }],
    async stop() {
      informer.stop()
      speaker?.stop()
    },
    warnings: () => [
      ...(plan?.problems ?? []).map(({ object, message }) => invalidConfiguration(object, message)),
      ...(failure ? [daemonFailed(failure)] : []),
      ...(speaker?.warnings() ?? []),
    ],
    metrics: () => speaker?.monitor.metrics() ?? [],
    admin: [
      handle(enableBgpCall, async () => enableBgp(sources)),
      handle(addPeerCall, async (peer) => addPeer(sources, peer)),
      handle(removePeerCall, async ({ name }) => removePeer(sources, name)),
      handle(listSessionsCall, ({ isLocal }) => ({
        sessions: allSessions(node, plan, speaker?.monitor.sessions).filter((one) => !isLocal || one.node === nodeName),
        problems: plan?.problems ?? [],
      })),
    ],
  }
}

/** The node has a peer, or an earlier agent has left a BIRD or a report. */
function needsSpeaker({ assignment: { nodeName }, directory, networkAccess }: Needs, plan: BgpPlan): boolean {
  return (
    plan.peers.some(({ nodes }) => nodes.includes(nodeName)) ||
    existsSync(join(birdPaths(directory).run, configurationName)) ||
    networkAccess.nodes().some((node) => nameOf(node) === nodeName && sessionsOf(node).length > 0)
  )
}

/** This node's own sessions are current even without quorum. */
function allSessions(
  { assignment, networkAccess }: Needs,
  plan?: BgpPlan,
  own: Session[] = [],
): SessionList['sessions'] {
  const nodes = new Map(networkAccess.nodes().map((node) => [nameOf(node), node]))
  return (plan?.peers ?? []).flatMap((peer) =>
    peer.nodes.toSorted().map((node) => {
      const live = node === assignment.nodeName ? own.find((one) => one.peer === peer.name) : undefined
      return { ...(live ?? sessionWith(nodes.get(node), peer)), node }
    }),
  )
}

function meshHostsOf({ mesh, options }: Needs): string[] {
  const linked = mesh.links.status(anyRole).flatMap((link) => link.via ?? [])
  const known = [...mesh.remembered.peers.values()].flatMap(({ udp, webSocket }) => [...udp, ...webSocket])
  return [...linked, ...known, ...mesh.remembered.rendezvous, ...options.mesh.rendezvous].flatMap(
    (endpoint) =>
      URL.parse(endpoint.includes('://') ? endpoint : `udp://${endpoint}`)?.hostname.replace(/[[\]]/g, '') ?? [],
  )
}
