import { existsSync } from 'node:fs'
import { resourcePrefix } from '../../../../api/resource/cache/key.ts'
import { configmaps } from '../../../../api/schema/generated/resources.ts'
import { knownFeatureLevel } from '../../../../mesh/log/codec/feature-level.ts'
import { remedyFor } from '../../../cluster/level-gate.ts'
import { AdminRefusal, handle } from '../../../framework/admin-rpc.ts'
import type { Started } from '../../../framework/feature.ts'
import type { OnLeader } from '../../../framework/runnable.ts'
import { ReleaseError } from '../../../release/release-error.ts'
import { edgeReportCall, fileCall, releaseCall } from './model/peer-rpc.ts'
import { upgradeUnconfirmed } from './model/risks.ts'
import { startUpgradeCall, steerUpgradeCall, trustCall, upgradeStatusCall } from './model/rpc.ts'
import { configMapIn, rebootLockName, settingsName } from './model/settings.ts'
import type { Needs, UpgradeService } from './service.ts'
import { upgradeName, upgrades } from './shared/kind.ts'

/** Until the feature is configured or called, this loads no further code and starts no timer. */
export async function start(node: Needs): Promise<Started> {
  const { localApi, mesh, directory, attribution, log } = node
  const { registry } = localApi
  const view = registry.view()
  const client = localApi.client('system:skein:upgrade')
  let service: UpgradeService | undefined
  let leaderClient: typeof client | undefined
  const open = async (): Promise<UpgradeService> => {
    const { UpgradeService } = await import('./service.ts')
    if (service === undefined) {
      service = new UpgradeService(node, client)
      service.lead(leaderClient)
    }
    return service
  }

  let seen = ''
  const check = async () => {
    const objects = [
      configMapIn(view, settingsName),
      configMapIn(view, rebootLockName),
      view.get(upgrades, '', upgradeName)?.object,
    ]
    const versions = objects.flatMap((object) => object?.metadata?.resourceVersion ?? []).join()
    if (versions === seen) return
    seen = versions
    ;(await open()).wake()
  }
  const unlisten = [configmaps, upgrades].map((ref) =>
    registry.cache.of(resourcePrefix(ref)).listen(() => void check()),
  )
  if (existsSync(directory.upgrade)) (await open()).wake()
  await check()

  fileCall.serveBytes(attribution.tunnels(mesh.tunnels, 'images'), async function* (request, peer) {
    const { isInHours, policy } = attribution.bulk
    if (!isInHours && !request.isUrgent && policy?.isRemotePeer(peer))
      throw new Error('its site is outside its transfer hours: see skein bandwidth')
    yield await (await open()).files.respond(request)
  })
  releaseCall.serve(mesh.tunnels, async () => service?.finishedRelease() ?? null)

  edgeReportCall.serve(mesh.tunnels, async (request, key) => {
    const { storeEdgeReport } = await import('./edge/report.ts')
    return storeEdgeReport(client, node.cluster.membership.edge(key)?.name, request)
  })
  const lead = (term: typeof leaderClient) => {
    leaderClient = term
    service?.lead(term)
  }
  const startTerm: OnLeader['start'] = (term) => {
    lead(term.client)
    return { stop: async () => lead(undefined) }
  }
  const serve = async <T>(run: (admin: typeof import('./rollout/admin.ts'), service: UpgradeService) => Promise<T>) =>
    run(await import('./rollout/admin.ts'), await open()).catch((error) => {
      throw error instanceof ReleaseError ? new AdminRefusal(error.message) : error
    })
  const { levels } = node.cluster
  const awaitsConfirmation = async (): Promise<boolean> => {
    if (levels.isConfirmed || (await service?.isFinal())) return false
    // Without a leader nothing can be confirmed, and health reports that.
    const obstacles = await levels.obstacles(knownFeatureLevel).catch(() => undefined)
    return obstacles?.length === 0
  }
  return {
    risks: async () => ({ risks: (await awaitsConfirmation()) ? [upgradeUnconfirmed()] : [] }),
    runnables: [{ runsOn: 'leader', client, log, start: startTerm }],
    async stop() {
      for (const stop of unlisten) stop()
      service?.stop()
    },
    warnings: () => service?.warnings() ?? [],
    metrics: () => service?.metrics() ?? [],
    admin: [
      handle(startUpgradeCall, (request) =>
        serve((admin, { context }) => admin.startUpgrade(context, directory, request)),
      ),
      handle(upgradeStatusCall, () =>
        serve(async (admin, { context, upgrade }) => ({
          upgrade: upgrade && admin.overviewOf(context, upgrade),
          awaitsConfirmation: (await awaitsConfirmation()) || undefined,
        })),
      ),
      handle(steerUpgradeCall, ({ action }) =>
        serve(async (admin, { context, upgrade }) => {
          if (action === 'resume-reboots') return (await import('./reboot/resume.ts')).resumeReboots(context)
          const isRolledOut =
            upgrade && admin.overviewOf(context, upgrade).phase === 'Upgraded' && !upgrade.status?.confirmedAt
          if (action !== 'confirm' || isRolledOut || levels.isConfirmed) return admin.steerUpgrade(context, action)
          const obstacles = await (await import('./rollout/confirmation.ts')).confirmLevel(node)
          if (obstacles.length > 0)
            throw new AdminRefusal(remedyFor(obstacles, (nodes) => `finish the upgrade on ${nodes} first`))
        }),
      ),
      handle(trustCall, (request) =>
        serve(async (admin, { context }) => ({ fingerprints: await admin.changeTrust(context, request) })),
      ),
    ],
  }
}
