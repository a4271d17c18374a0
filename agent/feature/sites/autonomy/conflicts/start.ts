import type { LocalApi } from '../../../../../api/local/local-api.ts'
import type { Logger } from '../../../../../mesh/logger/logger.ts'
import { handle } from '../../../../framework/admin-rpc.ts'
import type { Started } from '../../../../framework/feature.ts'
import { gauge } from '../../../../framework/metrics.ts'
import { followConflicts } from './conflict-index.ts'
import type { Conflicts } from './conflicts.ts'
import { serveConflicts } from './resources.ts'
import { getCall, listCall, resolveCall } from './rpc.ts'
import { changesHeld } from './warnings.ts'

interface Needs {
  localApi: LocalApi
  log: Logger
}

export async function start({ localApi: { registry }, log }: Needs): Promise<Started> {
  serveConflicts(registry)
  const sites = new Map<string, string>()
  const mirror = await followConflicts(registry.store, sites, log)
  const asRoot = async (): Promise<Conflicts> => new (await import('./conflicts.ts')).Conflicts(registry)
  return {
    stop: () => mirror.stop(),
    warnings: () => [...Map.groupBy(sites.values(), String)].map(([site, all]) => changesHeld(site, all.length)),
    metrics: () => [gauge('skein_conflicts', 'Changes from cut-off sites that wait to be resolved.', sites.size)],
    admin: [
      handle(listCall, async () => (await asRoot()).list()),
      handle(getCall, async ({ name }) => (await asRoot()).get(name)),
      handle(resolveCall, async ({ name, keepsSite, dryRun }) => {
        const warnings: string[] = []
        const options = { dryRun, warn: (text: string) => void warnings.push(text) }
        const status = await (await asRoot()).resolve({ conflict: name, keep: keepsSite ? 'site' : 'main' }, options)
        return { ...status, warnings }
      }),
    ],
  }
}
