import { resolve } from 'node:path'
import { EventRecorder } from '../../../../../api/client/event/event-recorder.ts'
import type { SiteSwitch } from '../../../../../api/client/site-switch.ts'
import type { Clock } from '../../../../../mesh/clock/clock.ts'
import type { Logger } from '../../../../../mesh/logger/logger.ts'
import { faultCheckMs, nodeFaultAfterMs } from '../../../../control/object/failover-timing.ts'
import { type Fault, type Fence, fencePrefix } from '../../../../control/object/fencing.ts'
import type { DataDirectory } from '../../../../framework/data-directory.ts'
import type { Started } from '../../../../framework/feature.ts'
import { Reconciler } from '../../../../framework/reconciler.ts'
import type { OwnSiteLog, SiteLogs } from '../../../../framework/state/site-logs.ts'
import type { Warning } from '../../../../framework/warning.ts'
import { GuardFiles } from '../guard/files.ts'
import { reportedFault } from '../protocol/exchange.ts'
import type { YieldOrder } from '../protocol/fault.ts'
import { isExternal } from '../protocol/records.ts'
import { acceptance, canYield, isFault, nextOutage, type Outage, obstructsFailover, recentYield } from './decisions.ts'
import { hasContainer, type PodSources, readPods } from './own-pods.ts'
import { serverYielded, yieldRefused } from './warnings.ts'

interface Needs extends PodSources {
  directory: Pick<DataDirectory, 'worker' | 'volumeImages'>
  mesh: { consensus: { clock: Clock } }
  siteLogs: SiteLogs
  siteSwitch: SiteSwitch
  /** Why the site's other servers could not take over from this node now. */
  takeoverObstacle(site: string, node: string, hasFailedDisk: boolean): Promise<string | undefined>
  log: Logger
}

/** The failover simulator replaces it. */
interface Machine {
  files: GuardFiles
  hasContainer(uid: string): boolean
  /** At once, because a graceful stop would wait for the disk. */
  exit(): void
}

export async function start(
  node: Needs,
  machine: Machine = {
    files: GuardFiles.of(node.directory),
    hasContainer,
    exit: () => process.kill(process.pid, 'SIGKILL'),
  },
): Promise<Started> {
  const [{ siteLogs }, { nodeName }, { clock }, { files }] = [node, node.assignment, node.mesh.consensus, machine]
  const log = node.log.child('yield')
  const client = node.siteSwitch.client('system:skein:yield')
  const events = new EventRecorder(client, clock, log)
  let outage: Outage | undefined
  let refusals: Warning[] = []

  const instruct = (own: OwnSiteLog): void => {
    const order: YieldOrder = {
      images: resolve(node.directory.volumeImages),
      nodeFault:
        outage && isFault(outage) ? { reason: outage.reason, untilMs: files.nowMs() + nodeFaultAfterMs } : undefined,
      accepted: [...yieldsIn(own).keys()],
    }
    if (!Bun.deepEquals(order, files.yieldOrder)) files.writeYieldOrder(order)
  }
  /** Returns the obstacle, if there is one. */
  const accept = async (own: OwnSiteLog, name: string, fault: Fault): Promise<string | undefined> => {
    const { site } = own.status
    const changes = acceptance({ ...fault, node: name, atMs: clock.nowMs() }, nodeName, own, files.report?.fault)
    if (typeof changes === 'string') return changes
    const obstacle = await node.takeoverObstacle(site, name, fault.kind === 'disk')
    if (obstacle) return obstacle
    await siteLogs.of(site)!.commit(changes)
    instruct(own)
    const { text: message } = serverYielded(name, fault.reason)
    log.warn(message)
    const object = { apiVersion: 'v1', kind: 'Node', metadata: { name, uid: name } }
    events.record({ object, type: 'Warning', reason: 'Yielded', message, component: 'fencing', host: nodeName })
    return undefined
  }
  const reconciler = new Reconciler({
    async reconcile() {
      const { own } = siteLogs
      if (own && obstructsFailover(files.report, own.status)) {
        log.error('the agent exits, because its disk has failed and another server takes over: see dmesg')
        return void machine.exit()
      }
      const peers = own && files.order?.peers
      const refused: Warning[] = []
      for (const name of Object.keys((peers && files.report?.contacts?.faults) ?? {})) {
        const fault = reportedFault(files.report?.contacts, name, files.nowMs())
        if (!fault || !canYield(name, own!.records)) continue
        const obstacle = await accept(own!, name, fault).catch(({ message }: Error) => message)
        if (obstacle) refused.push(yieldRefused(name, fault.reason, obstacle))
      }
      refusals = refused
      if (!peers) return own && faultCheckMs
      const resetsHost = files.order?.pods.some(isExternal) === true
      const pods = await readPods(node, client, own, machine.hasContainer, resetsHost)
      const hasYielded = yieldsIn(own).has(nodeName)
      // No pod starts on a fenced server, so only another attempt can show that the fault has ended.
      const triesAgain = hasYielded && !recentYield(own.records, clock.nowMs())
      outage = triesAgain ? undefined : nextOutage(outage, pods, hasYielded, performance.now())
      instruct(own)
      return faultCheckMs
    },
    failed: ({ message }) => log.warn('the server was not checked for faults; trying again', { error: message }),
    retry: faultCheckMs,
  })
  const unsubscribe = siteLogs.onChange(() => reconciler.wakeAfter(faultCheckMs))
  return {
    runnables: [{ runsOn: 'one-node', reconciler, firstDelayMs: 0 }],
    async stop() {
      unsubscribe()
      // Not awaited, because an event may be waiting for quorum.
      void events.stop()
    },
    warnings() {
      const { own } = siteLogs
      if (!own) return []
      const [yields, recent] = [yieldsIn(own), recentYield(own.records, clock.nowMs())]
      // Without its pods, a server no longer notices a fault of its node.
      if (recent?.kind === 'node') yields.set(recent.node, recent)
      return [...[...yields].map(([name, { reason }]) => serverYielded(name, reason)), ...refusals]
    },
  }
}

/** The servers that are fenced at their own request. */
function yieldsIn({ records }: OwnSiteLog): Map<string, Fault> {
  const fences = records.list<Fence>(fencePrefix)
  return new Map(
    fences.flatMap(({ key, value: { yielded } }) => (yielded ? [[key.slice(fencePrefix.length), yielded]] : [])),
  )
}
